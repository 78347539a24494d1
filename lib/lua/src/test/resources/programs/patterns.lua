-- string.find, match, gmatch and gsub.
print(("hello world"):find("wor"), ("hello"):find("l"), ("hello"):find("l", 4), ("hello"):find("x"), ("hello"):find(""), ("hello"):find("", 10), ("a.b"):find(".", 1, true), ("a.b"):find("%."), ("abc"):find("b", -1), ("abc"):find("b", -2))
print(("hello world"):match("^(%w+)"), ("key = value"):match("^(%w+)%s*=%s*(%w+)$"), ("abc"):match("()b()"), ("abc"):match(".-"), ("abc"):match("x*"), ("2024-01-02"):match("(%d+)-(%d+)-(%d+)"))
print(("  trim  "):match("^%s*(.-)%s*$") .. "|", ("[[x]]"):match("%[%[(.-)%]%]"), ("f(a(b)c)d"):match("%b()"), ("THE (quick) fox"):find("%((%a+)%)"), ("aaa"):match("a-b"), ("aaab"):match("a-b"))
for w in ("one two  three"):gmatch("%a+") do io = w print(w) end
for k, v in ("a=1, b=2"):gmatch("(%w+)=(%w+)") do print(k, v) end
for p in ("abc"):gmatch("()") do print(p) end
for x in ("aXbX"):gmatch("%u?") do print("[" .. x .. "]") end
print(("hello"):gsub("l", "L"), ("hello"):gsub("l", "L", 1), ("hello"):gsub("", "-"), ("hello"):gsub("x*", "-"), ("abc"):gsub("%w", "%0%0"), ("abc def"):gsub("(%w+) (%w+)", "%2 %1"), ("abc"):gsub("b", "%%"), ("abc"):gsub("(b)", "[%1]"))
print(("$name is $age"):gsub("%$(%w+)", {name = "Bob", age = 42}), ("$name $x"):gsub("%$(%w+)", {name = false}), ("abc"):gsub("%w", function(c) if c == "b" then return "B" end end), ("abc"):gsub("(a)(b)", function(x, y) return y .. x end))
print(("abc"):gsub("^a", "x"), ("aaa"):gsub("^a", "x"), ("abc"):gsub("c$", "x"), ("a$c"):gsub("$c", "x"), ("abc"):gsub(".", {a = 1, b = true and "t"}), ("x^y"):gsub("x^", "z"))
print(pcall(string.gsub, "a", "a", {a = true})) print(pcall(string.gsub, "a", "a", function() return {} end)) print(pcall(string.gsub, "a", "a")) print(pcall(string.gsub, "a", "a", true)) print(pcall(string.gsub, "a", "(a", "x")) print(pcall(string.gsub, "a", "a)", "x"))
print(pcall(string.gsub, "a", "%", "x")) print(pcall(string.gsub, "a", "[a", "x")) print(pcall(string.gsub, "a", "a", "%2")) print(pcall(string.gsub, "a", "%1", "x")) print(pcall(string.find, "a", "%f")) print(pcall(string.find, "a", "%b")) print(pcall(string.find, "a", "[]")) print(pcall(string.find, "a", "[^]")) print(pcall(string.find, "a", "[%")) print(pcall(string.find, "a", "[%a"))
print(("THE (quick) fox"):gsub("%f[%a]%a+", function(w) return w:lower() end), ("foo.bar"):find("%f[%W]"), ("x"):find("%f[%z]"))
print(("a-b_c]d"):gsub("[%-_%]]", "."), ("a]b"):find("[]]"), ("a^b"):find("[%^x]"), ("a-b"):find("[a%-]", 2), ("b-d"):gsub("[a-c]", "x"), ("x-z"):gsub("[x-]", "1"), ("abc"):gsub("[^b]", "x"), ("09az"):gsub("[0-9a-f]", "."), ("-"):find("[+--]"))
local all = {} for i = 0, 255 do all[i + 1] = string.char(i) end all = table.concat(all)
for _, c in ipairs({"a", "c", "d", "l", "p", "s", "u", "w", "x", "z", "A", "C", "D", "L", "P", "S", "U", "W", "X", "Z"}) do
  local n, sum = 0, 0
  for x in all:gmatch("%" .. c) do n = n + 1 sum = sum + x:byte() * n end
  print(c, n, sum)
end
print(("aaaaaaaaab"):match("a*a*a*b"), ("x=1"):match("((%w)=(%d))"), ("abab"):match("(ab)%1"), ("aXaX"):find("(a(X))%1"), ("abc"):find("b()"))
print(("a\0b"):find("\0"), ("a\0b"):find("%z"), ("a\0b"):gsub("%z", "0"), ("a,b,,c"):gsub(",", ";"), ("x"):rep(5):gsub("x", "%0y", 3), ("abc"):gsub("", ""), ("äö"):gsub("[\128-\255]", "?"))
print(("%d"):gsub("%%d", "x"), ("a b c"):gsub(" ", "%%20"), ("path/to/file.txt"):match("([^/]+)%.(%w+)$"), ("0x1F"):match("^0[xX](%x+)$"), ("k:v:w"):match("(.-):(.*)"))
print(string.find("abc", "[b-]"), string.find("a+b", "a+b"), string.find("a+b", "a%+b"), string.match("  x", "^%s+"), string.match("hello", ".-l"), string.match("hello", ".*l"), string.match("hello", "l+"), string.match("", ""), string.match("", ".?"))
print(select("#", ("abc"):find("(a)(b)(c)")))
