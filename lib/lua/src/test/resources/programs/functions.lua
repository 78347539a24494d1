-- Closures, recursion, varargs and tail calls.
local function counter()
  local n = 0
  return function() n = n + 1 return n end, function() return n end
end
local inc, get = counter()
inc() inc()
print(get(), counter()())
local fs = {}
for i = 1, 3 do fs[#fs + 1] = function() i = i + 1 return i end end
print(fs[1](), fs[1](), fs[2](), fs[3]())
local k = 1
while k < 4 do local j = k fs[k] = function() j = j * 10 return j end k = k + 1 end
print(fs[1](), fs[2](), fs[3](), fs[3]())
repeat local u = 5 fs[1] = function() return u end until u == 5
print(fs[1]())
for _, v in ipairs({"a", "b"}) do fs[v] = function() return v end end
print(fs.a(), fs.b())
local function fact(n) if n <= 1 then return 1 end return n * fact(n - 1) end
print(fact(20), fact(25))
local function loop(n, acc) if n == 0 then return acc end return loop(n - 1, acc + n) end
print(loop(100000, 0))
local function even(n) if n == 0 then return true end return odd(n - 1) end
function odd(n) if n == 0 then return false end return even(n - 1) end
print(even(1001))
local function va(a, ...)
  local b, c = ...
  local t = {n = select('#', ...), ...}
  return a, b, c, t.n, #t, (...)
end
print(va(1)) print(va(1, 2)) print(va(1, 2, 3, 4, 5))
print(select(2, "a", "b", "c")) print(select(-1, "a", "b", "c")) print(pcall(select, 0))
print(unpack({1, 2, 3})) print(unpack({1, 2, 3}, 2)) print(unpack({1, 2, 3}, 2, 5)) print(unpack({}, 1, 2))
local obj = {v = 5}
function obj:get(d) return self.v + (d or 0) end
function obj.static(d) return d end
print(obj:get(), obj:get(3), obj.get(obj, 4), obj.static(7))
local a = {b = {c = {}}}
function a.b.c.f(x) return x end
function a.b.c:m(x) return self == a.b.c, x end
print(a.b.c.f(1), a.b.c:m(2))
-- An operand that a function changes.
local z = 1
print(z + (function() z = 10 return 1 end)())
local function f() return 1, 2, 3 end
local t = {f(), f()} print(#t)
t = {f(), (f())} print(#t)
t = {[1] = "x", f()} print(t[1], #t)
