-- All metamethods.
local log = {}
local mt = {}
for _, e in ipairs({"add", "sub", "mul", "div", "mod", "pow", "concat"}) do
  mt["__" .. e] = function(a, b) return e .. ":" .. type(a) .. ":" .. type(b) end
end
mt.__unm = function(a) return "unm" end
mt.__eq = function(a, b) return true end
mt.__lt = function(a, b) return a.v < b.v end
mt.__le = function(a, b) return a.v <= b.v end
mt.__call = function(self, ...) return "call", select('#', ...), ... end
mt.__tostring = function(self) return "obj" .. self.v end
mt.__len = function() return 77 end
local function new(v) return setmetatable({v = v}, mt) end
local a, b = new(1), new(2)
print(a + 1, 1 + a, a - b, a * 2, a / 2, 2 % a, a ^ 2, a .. "s", "s" .. a, 1 .. a, a .. b, -a)
print(a == b, a ~= b, a < b, a <= b, a > b, a >= b, a == 1)
print(a(), a(1, nil), tostring(a), #a)
print("x" .. "y" .. a .. "z")
local lt = {__lt = function(a, b) return a.v < b.v end}
local c, d = setmetatable({v = 1}, lt), setmetatable({v = 2}, lt)
print(c <= d, c >= d, c < d)
print(pcall(function() return c < a end))
print(pcall(function() return a < 1 end))
local base = {x = 1, f = function() return "f" end}
local derived = setmetatable({}, {__index = base})
local third = setmetatable({}, {__index = derived})
print(third.x, third.f(), third.none, rawget(third, "x"))
local proxy = setmetatable({}, {__index = function(t, k) return k .. "?" end, __newindex = function(t, k, v) rawset(t, k, v .. "!") end})
proxy.a = "1" proxy.a = "2"
print(proxy.a, proxy.b, proxy[1])
local store = {}
local w = setmetatable({}, {__newindex = store})
w.q = 5 print(rawget(w, "q"), store.q)
print(getmetatable("").__index == string, ("x"):upper(), getmetatable("").__metatable)
local p = setmetatable({}, {__metatable = "locked"})
print(getmetatable(p), pcall(setmetatable, p, {}))
print(pcall(setmetatable, {}), pcall(setmetatable, 1, {}))
local cc = setmetatable({}, {__call = function(self, n) if n == 0 then return "end" end return self(n - 1) end})
print(cc(1000))
local e = {} e.__index = e setmetatable(e, e) print(pcall(function() return e.x end))
local chain = setmetatable({}, {__index = setmetatable({}, {__index = function(t, k) return k end})})
print(chain.deep, chain[1])
print(rawequal(a, b), rawequal(a, a), rawequal("a", "a"))
local u = setmetatable({}, {__eq = function() return true end}) print(u == a, u == u)
print(pcall(function() local n = setmetatable({}, {__index = 5}) return n.x end))
