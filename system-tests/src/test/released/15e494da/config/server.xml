<?xml version="1.0" encoding="UTF-8"?>
<!-- A KV server. Its group is the one that was joined with its address. All settings: REFERENCE.md -->
<server>
    <ip>127.0.0.1:7001</ip>
    <data>data/server-7001</data>
    <coordinator>127.0.0.1:50000</coordinator>
    <coordinator>127.0.0.1:50001</coordinator>
    <coordinator>127.0.0.1:50002</coordinator>
</server>
