package io.raftkv.resp;

/** The received bytes violate the protocol or exceed a limit. The rest of the input cannot be decoded. */
class ProtocolError extends RuntimeException {
    private static final long serialVersionUID = 1L;

    ProtocolError(String message) {
        // No stack trace: rejecting malformed input must be cheap.
        super(message, null, false, false);
    }

    /**
     * The line belongs to an HTTP request. A web page may have sent it to make the server execute the commands in its
     * body.
     */
    static final class Http extends ProtocolError {
        private static final long serialVersionUID = 1L;

        Http() {
            super("this is an HTTP request");
        }
    }
}
