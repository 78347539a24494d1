-- Statements, scopes and operators.
local a, b, c = 1, 2
print(a, b, c)
a, b = b, a
print(a, b)
do local a = 10; print(a) end
print(a)
local t = {10, 20, 30, x = 1, ["y z"] = 2, [5] = 50; 40}
print(#t, t[1], t[4], t[5], t.x, t["y z"])
local i = 1
i, t[i] = i + 1, 99
print(i, t[1], t[2])
for i = 1, 3 do local x = i * 2 print(i, x) end
for i = 3, 1, -1 do print(i) end
for i = 1, 0 do print("never") end
for i = 0.1, 0.5, 0.1 do print(i) end
for k, v in ipairs({5, 6, nil, 7}) do print(k, v) end
while i < 10 do i = i + 1 if i == 5 then break end end
print(i)
repeat local done = i > 7; i = i + 1 until done
print(i)
if i == 0 then print("a") elseif i == 9 then print("b") else print("c") end
if nil then print("a") elseif false then print("b") else print("c") end
print(1 == 1, 1 ~= 1, 1 < 2, 2 <= 2, 3 > 4, 4 >= 4, "a" < "b", "a" == "a", "1" == 1)
print(2 ^ 3 ^ 2, -2 ^ 2, (2 + 3) * 4, 7 - 2 - 1, 1 .. 2 .. 3, not nil == true)
print(1 and 2, nil and 2, false or 3, 1 or 3, nil or false, false and nil)
print(1 < 2 and 2 < 3 and "yes" or "no", not (1 < 2) and 1 or 2)
local x = nil
x = x or {}
print(type(x))
x = x and x.y or 5
print(x)
x = {x, {x}}
print(x[1], x[2][1])
print(("x"):rep(3), #"abc" + 1, -"3" + 1, "0x10" + 0, " 5 " * 2)
print([[
long
string]], [==[a]]b]==])
print("\65\066\t\"\\", "a\
b", '\'')
local function f(...) return select('#', ...), ... end
print(f(), (f(1, 2)), f(nil, nil))
print((f(1, 2, 3)))
local p = {f(1, 2)}
print(#p)
