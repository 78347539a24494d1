<?xml version="1.0" encoding="UTF-8"?>
<!-- A client: it needs one of these coordinator nodes at a time. All settings: REFERENCE.md -->
<hosts>
    <host>
        <ip>127.0.0.1:50000</ip>
        <ip>127.0.0.1:50001</ip>
        <ip>127.0.0.1:50002</ip>
    </host>
</hosts>
