package io.raftkv.callback;

/**
 * A member of a service, with what it tells about itself.
 *
 * @param address where others reach it
 * @param data see {@link ServiceClient#register(String, String)}; empty if it has none
 */
public record Instance(String address, String data) {}
