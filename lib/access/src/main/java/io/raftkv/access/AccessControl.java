package io.raftkv.access;

/**
 * What all ports of a process share to decide what clients may do.
 *
 * @param store changes the users
 * @param hasPeerKey whether there is a peer key. With a peer key, only members of the cluster may send the commands of members
 * @param isProtected whether clients on other hosts have no rights while the default user needs no password, as with the protected mode of
 *     Redis
 */
public record AccessControl(Users users, UserStore store, AccessLog log, boolean hasPeerKey, boolean isProtected) {
    /** Returns the control of a process in which all clients may do everything, and which cannot have other users. */
    public static AccessControl open() {
        return new AccessControl(new Users(), UserStore.NONE, new AccessLog(), false, false);
    }
}
