package io.raftkv.config;

import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;

/**
 * Reads an XML file into nodes, with the parser of the JDK. The parser loads nothing from outside of the file, and a DOCTYPE is
 * an error, so that a file cannot define entities.
 *
 * <p>Threads: one at a time.
 */
final class XmlFile {
    /** The byte order mark of UTF-8 or nothing, blanks, and the declaration. */
    private static final Pattern LATE_DECLARATION = Pattern.compile("\\A(\\xef\\xbb\\xbf|)(\\s++)(<\\?xml\\s[^>]*+>)");

    private final Path file;
    private final XMLStreamReader reader;

    private XmlFile(Path file, XMLStreamReader reader) {
        this.file = file;
        this.reader = reader;
    }

    static ConfigNode read(Path file, byte[] content) {
        XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
        factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
        factory.setProperty(XMLInputFactory.IS_SUPPORTING_EXTERNAL_ENTITIES, false);
        factory.setProperty(XMLInputFactory.IS_COALESCING, true);
        factory.setXMLReporter((message, type, info, location) -> {});
        try {
            XMLStreamReader reader =
                    factory.createXMLStreamReader(new ByteArrayInputStream(withDeclarationFirst(content)));
            return new XmlFile(file, reader).root();
        } catch (XMLStreamException e) {
            int line = e.getLocation() == null ? 0 : e.getLocation().getLineNumber();
            throw new ConfigException(file, line, null, "is not well-formed XML: " + reason(e) + "; see config/*.xml");
        }
    }

    /**
     * Moves blanks from before the declaration behind it, so that the numbers of lines stay. XML allows nothing there, but text that is
     * copied from an indented page has them.
     */
    private static byte[] withDeclarationFirst(byte[] content) {
        // One character for each byte, because only the parser knows the encoding.
        return LATE_DECLARATION
                .matcher(new String(content, StandardCharsets.ISO_8859_1))
                .replaceFirst("$1$3$2")
                .getBytes(StandardCharsets.ISO_8859_1);
    }

    private ConfigNode root() throws XMLStreamException {
        while (reader.next() != XMLStreamConstants.START_ELEMENT) {
            refuseDoctype();
        }
        ConfigNode root = element(0);
        while (reader.hasNext()) {
            reader.next();
        }
        return root;
    }

    private ConfigNode element(int depth) throws XMLStreamException {
        String key = reader.getLocalName();
        int line = reader.getLocation().getLineNumber();
        if (depth > ConfigNode.MAX_DEPTH) {
            throw new ConfigException(file, line, key, "is nested too deeply; see config/*.xml");
        }
        if (reader.getAttributeCount() > 0) {
            String attribute = reader.getAttributeLocalName(0);
            throw new ConfigException(file, line, key, "has the attribute '" + attribute + "'; none are allowed");
        }
        List<ConfigNode> children = new ArrayList<>();
        StringBuilder text = new StringBuilder();
        for (int event = reader.next(); event != XMLStreamConstants.END_ELEMENT; event = reader.next()) {
            if (event == XMLStreamConstants.START_ELEMENT) {
                children.add(element(depth + 1));
            } else if (event == XMLStreamConstants.CHARACTERS || event == XMLStreamConstants.CDATA) {
                text.append(reader.getText());
            } else if (event == XMLStreamConstants.ENTITY_REFERENCE) {
                throw new ConfigException(
                        file, line, key, "holds an entity; only &amp; &lt; &gt; and such are allowed");
            }
        }
        return new ConfigNode(key, line, text.toString().strip(), children);
    }

    private void refuseDoctype() {
        if (reader.getEventType() == XMLStreamConstants.DTD) {
            int line = reader.getLocation().getLineNumber();
            throw new ConfigException(file, line, "DOCTYPE", "is not allowed; remove it");
        }
    }

    // The JDK writes the place before the reason: "ParseError at [row,col]:[3,5]\nMessage: ...".
    private static String reason(XMLStreamException e) {
        String text = String.valueOf(e.getMessage());
        int start = text.indexOf("Message: ");
        return (start < 0 ? text : text.substring(start + "Message: ".length())).replaceAll("[\\s.]+$", "");
    }
}
