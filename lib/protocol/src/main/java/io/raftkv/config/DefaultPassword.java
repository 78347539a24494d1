package io.raftkv.config;

import java.nio.file.Path;

/**
 * The settings for the password of the default user.
 *
 * <p>Threads: immutable.
 */
public record DefaultPassword(
        @Setting(
                text =
                        "The password of the default user at this process. It counts until `ACL SETUSER default` changes that user for"
                                + " the whole cluster. Processes with different passwords accept their own one each, so give all of them the"
                                + " same. Needs a `peerKey`. The environment variable `" + DefaultPassword.VARIABLE
                                + "` has precedence.",
                optional = true)
        Secret requirepass,

        @Setting(name = "requirepass-file", text = "A file whose first line replaces `requirepass`.", optional = true)
        Path requirepassFile) {
    /** No password. */
    public static final DefaultPassword NONE = new DefaultPassword(Secret.NONE, Path.of(""));

    /** The environment variable with the password. */
    public static final String VARIABLE = "RAFTKV_REQUIREPASS";

    /**
     * Returns the password, or {@link Secret#NONE}.
     *
     * @param hasPeerKey whether the members of the cluster recognise each other. Without a peer key they could not connect any more
     * @throws ConfigException if there must be no password, or its file cannot be read
     */
    public Secret find(boolean hasPeerKey) {
        Secret found = Secret.find("requirepass", requirepass, requirepassFile, System.getenv(VARIABLE));
        if (!found.isEmpty() && !hasPeerKey) {
            throw new ConfigException(
                    "requirepass",
                    "needs a peer key, because the servers of the cluster do not send passwords to each other; make a key"
                            + " with 'raftkv certs', and name it as peerKey on all of them");
        }
        return found;
    }
}
