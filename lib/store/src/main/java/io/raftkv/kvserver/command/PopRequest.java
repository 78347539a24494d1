package io.raftkv.kvserver.command;

/**
 * The arguments of LMPOP, ZMPOP and their blocking forms: {@code numkeys key… side [COUNT count]}.
 *
 * @param fromStart whether the elements are taken from the start: LEFT or MIN
 */
public record PopRequest(int firstKey, int endOfKeys, boolean fromStart, long count) {
    /**
     * @param numberAt the place of {@code numkeys}
     * @param start the name of the start, in upper case
     * @param end the name of the other side, in upper case
     */
    public static PopRequest parse(Args args, int numberAt, String start, String end) throws CommandException {
        long keys = Decimal.atLeast(1, args.get(numberAt), "ERR numkeys should be greater than 0");
        if (keys >= args.count() - numberAt - 1) {
            throw new CommandException(Errors.SYNTAX);
        }
        int sideAt = numberAt + 1 + (int) keys;
        boolean fromStart = args.is(sideAt, start);
        if (!fromStart && !args.is(sideAt, end)) {
            throw new CommandException(Errors.SYNTAX);
        }
        long count = 0;
        for (int i = sideAt + 1; i < args.count(); i += 2) {
            if (count > 0 || !args.is(i, "COUNT") || i + 1 == args.count()) {
                throw new CommandException(Errors.SYNTAX);
            }
            count = Decimal.atLeast(1, args.get(i + 1), "ERR count should be greater than 0");
        }
        return new PopRequest(numberAt + 1, sideAt, fromStart, Math.max(1, count));
    }
}
