-- The data of run-switch, as a script for Redis 8. "write FIRST LAST" creates keys of all types, and "describe" returns a line for each one.
local call = redis.call
local DATABASES = {0, 3, 15}

local writers = {
    function(key, n) call('set', key, n) end,
    function(key, n) call('set', key, string.rep('\0\255\r\n' .. n, n % 40)) end,
    function(key, n) call('hset', key, 'name', 'user ' .. n, 'visits', n) end,
    function(key, n, deadline)
        call('hset', key, 'token', n, 'kept', '')
        call('hpexpireat', key, deadline, 'fields', 1, 'token')
    end,
    function(key, n) for i = 0, n % 1000 == 4 and 2000 or 3 do call('rpush', key, 'job ' .. i) end end,
    function(key, n) call('sadd', key, n, n + 1, n % 4 == 1 and 'word' or -1) end,
    function(key, n) call('zadd', key, n / 7, 'a', '-inf', 'b', 0.1, 'c') end,
    function(key, n)
        for i = 1, 3 do call('xadd', key, n .. '-' .. i, 'event', i) end
        call('xgroup', 'create', key, 'group', 0)
        call('xreadgroup', 'group', 'group', 'worker', 'count', 2, 'streams', key, '>')
    end,
    function(key, n) call('pfadd', key, n, 'a', 'b') end,
    function(key, n) call('geoadd', key, n % 180, n % 80, 'place') end,
}

local function sorted(list)
    table.sort(list)
    return list
end

local readers = {
    string = function(key) return call('get', key) end,
    list = function(key) return call('lrange', key, 0, -1) end,
    set = function(key) return sorted(call('smembers', key)) end,
    zset = function(key) return call('zrange', key, 0, -1, 'withscores') end,
    hash = function(key)
        local fields = sorted(call('hkeys', key))
        return {fields, call('hmget', key, unpack(fields)), call('hpexpiretime', key, 'fields', #fields, unpack(fields))}
    end,
    stream = function(key) return {call('xrange', key, '-', '+'), call('xinfo', 'groups', key), call('xpending', key, 'group')} end,
}

if ARGV[1] == 'write' then
    local tomorrow = (call('time')[1] + 86400) * 1000
    for n = tonumber(ARGV[2]), tonumber(ARGV[3]) do
        call('select', DATABASES[n % #DATABASES + 1])
        writers[n % #writers + 1]('old:' .. n, n, tomorrow + n)
        if n % 7 < 3 then call('pexpireat', 'old:' .. n, tomorrow + 2 * n) end
    end
    return 'written'
end

local lines = {}
for database = 0, 15 do
    call('select', database)
    for _, key in ipairs(call('keys', '[^0-9]*')) do -- The keys of the later writes begin with a digit.
        local kind = call('type', key).ok
        local content = redis.sha1hex(cmsgpack.pack(readers[kind](key)))
        lines[#lines + 1] = string.format('%d %s %s %d %s', database, key, kind, call('pexpiretime', key), content)
    end
end
return lines
