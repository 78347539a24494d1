-- Coroutines.
local co = coroutine.create(function(a, b)
  print("start", a, b)
  local c = coroutine.yield(a + b)
  print("c", c)
  local d, e = coroutine.yield(c * 2, "x")
  print("de", d, e)
  return "done", 99
end)
print(coroutine.status(co)) print(coroutine.resume(co, 1, 2)) print(coroutine.status(co)) print(coroutine.resume(co, 10))
print(coroutine.resume(co, "d", "e")) print(coroutine.status(co)) print(coroutine.resume(co))
local gen = coroutine.wrap(function() for i = 1, 3 do coroutine.yield(i) end end)
print(gen(), gen(), gen(), gen()) print(pcall(gen))
co = coroutine.create(function() error("inside") end) print(coroutine.resume(co)) print(coroutine.status(co))
co = coroutine.create(function() error({}) end) print(type(select(2, coroutine.resume(co))))
print(pcall(coroutine.wrap(function() error("w") end))) print(pcall(coroutine.wrap(function() local x = nil + 1 end)))
print(coroutine.running()) co = coroutine.create(function() print(coroutine.running() == co, coroutine.status(co)) return coroutine.resume(co) end) print(coroutine.resume(co))
local outer outer = coroutine.create(function() local inner = coroutine.create(function() print(coroutine.status(outer)) end) coroutine.resume(inner) end) coroutine.resume(outer)
print(pcall(coroutine.yield, 1)) print(coroutine.resume(coroutine.create(function() return pcall(coroutine.yield, 1) end)))
print(coroutine.resume(coroutine.create(function() return ("x"):gsub("x", function() coroutine.yield() end) end)))
print(coroutine.resume(coroutine.create(function() return setmetatable({}, {__index = function() coroutine.yield() end}).x end)))
print(pcall(coroutine.create, print)) print(pcall(coroutine.create)) print(pcall(coroutine.resume, 1)) print(pcall(coroutine.status, nil))
local function permgen(a, n) if n <= 1 then coroutine.yield(a) else for i = 1, n do a[n], a[i] = a[i], a[n] permgen(a, n - 1) a[n], a[i] = a[i], a[n] end end end
for p in coroutine.wrap(function() permgen({1, 2, 3}, 3) end) do print(table.concat(p, " ")) end
co = coroutine.wrap(function(...) local n = select("#", ...) while true do n = n + select("#", coroutine.yield(n)) end end) print(co(), co(1, 2), co(nil), co())
co = coroutine.wrap(function() return coroutine.yield(1) end) print(co(), co(5, 6))
local function rec(n) if n == 0 then coroutine.yield("bottom") return 0 end return 1 + rec(n - 1) end
co = coroutine.wrap(rec) print(co(1000), co())
local t = {} for i = 1, 100 do t[i] = coroutine.wrap(function() local s = 0 while true do s = s + coroutine.yield(s) end end) t[i]() end
local sum = 0 for r = 1, 3 do for i = 1, 100 do sum = sum + t[i](i) end end print(sum)
co = coroutine.wrap(function() for i = 1, 2 do local x = i coroutine.yield(function() x = x + 1 return x end) end end)
local f1, f2 = co(), co() print(f1(), f1(), f2())
print(pcall(coroutine.wrap(function() coroutine.wrap(function() error("nested") end)() end)))
