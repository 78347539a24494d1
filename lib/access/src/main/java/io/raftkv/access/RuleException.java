package io.raftkv.access;

/**
 * A rule of a user is not valid. The message is the error text of Redis without its code, and contains no password. There is no stack
 * trace, because a wrong rule is not a defect.
 */
public final class RuleException extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    RuleException(String message) {
        super(message);
    }

    /** Creates the exception for one rule, in which a password or its hash is hidden. */
    static RuleException of(String rule, String reason) {
        boolean isSecret = !rule.isEmpty() && "><#!".indexOf(rule.charAt(0)) >= 0;
        String shown = isSecret ? rule.charAt(0) + "..." : rule;
        return new RuleException("Error in ACL SETUSER modifier '" + shown + "': " + reason);
    }

    @Override
    public synchronized Throwable fillInStackTrace() {
        return this;
    }
}
