package io.raftkv.config;

import java.util.List;

/**
 * An element of an XML file or an entry of a YAML file. Repeated elements in XML and items of a list in YAML both become
 * several children with the same key.
 *
 * @param key the name of the element; empty for the root of a YAML file
 * @param line the first line of the element, counted from 1
 * @param text the content without surrounding blanks; empty if the element has only children
 * @param form how the value was written
 * @param children in the order of the file
 */
record ConfigNode(String key, int line, String text, Form form, List<ConfigNode> children) {
    /** The deepest nesting that is read. The limit protects the stack against hostile files. */
    static final int MAX_DEPTH = 16;

    /** Passwords depend on this: YAML takes many of their first characters for syntax. */
    enum Form {
        /** The text is all that was written. If it is empty, it stood in quotes. */
        TEXT,
        /** There is no value, or a tag, an anchor or a list has taken a part of it. */
        INCOMPLETE,
        /** A list without items, which counts as no entry. */
        EMPTY_LIST
    }

    ConfigNode(String key, int line, String text, List<ConfigNode> children) {
        this(key, line, text, text.isEmpty() ? Form.INCOMPLETE : Form.TEXT, children);
    }

    ConfigNode {
        children = List.copyOf(children);
    }
}
