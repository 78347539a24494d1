# The cache and the sessions of Rails, with default settings. Usage: rails_site.rb try|fill|read
require "action_controller"
require "active_support/all"
require "rack/test"

PAGE_BYTES = 36_000
CACHE = ActiveSupport::Cache.lookup_store(:redis_cache_store, url: ENV["REDIS"] + "/0")

class CartsController < ActionController::Metal
  def show
    self.response_body = Array(session[:cart]).join(",")
  end

  def add
    session[:cart] = [*session[:cart], params[:item]]
    show
  end

  # Gives the session a new id, as every login should.
  def login
    request.session_options[:renew] = true
    show
  end

  def logout
    reset_session
    show
  end
end

SITE = Rack::Builder.app do
  use ActionDispatch::Cookies
  use ActionDispatch::Session::CacheStore, cache: CACHE
  run ->(env) { CartsController.action(env["PATH_INFO"].delete("/")).call(env) }
end

def check(expected, actual)
  raise "expected #{expected.inspect.truncate(200)}, but got #{actual.inspect.truncate(200)}" unless expected == actual
end

def try_cache
  prices = (0...100).to_h { |item| ["price-#{item}", item] }
  CACHE.write_multi(prices)
  check prices, CACHE.read_multi(*prices.keys, "absent")
  check({ "price-1" => 1, "stock" => 5 }, CACHE.fetch_multi("price-1", "stock") { 5 })
  check [2, 5], [CACHE.increment("views", 2, expires_in: 60), CACHE.increment("views", 3)]
  check 50, CACHE.delete_multi(prices.keys.first(50))
  CACHE.delete_matched("price-*")
  check({ "stock" => 5 }, CACHE.read_multi(*prices.keys, "stock"))
  CACHE.clear
  check false, CACHE.exist?("stock")
end

def try_sessions
  20.times do |user|
    browser = Rack::Test::Session.new(SITE)
    browser.post("/add", item: "book")
    browser.post("/add", item: user)
    anonymous = browser.cookie_jar["_session_id"]
    browser.post("/login")
    check "book,#{user}", browser.get("/show").body
    check "", Rack::Test::Session.new(SITE).get("/show", {}, "HTTP_COOKIE" => "_session_id=#{anonymous}").body
    browser.post("/logout")
    check "", browser.get("/show").body
  end
end

# Random bytes, because the cache compresses its values.
def pages
  (0...ENV["PAGES"].to_i).to_h { |page| ["rails-page-#{page}", Random.new(page).bytes(PAGE_BYTES)] }
end

case ARGV.first
when "try"
  try_cache
  try_sessions
when "fill" then CACHE.write_multi(pages)
else check pages, CACHE.read_multi(*pages.keys)
end
