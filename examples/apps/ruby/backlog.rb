# A backlog that Sidekiq clears. ../run-backlog starts this program, and tells it when to clear.
require "sidekiq"
require "sidekiq/api"

BULK = 1000
HOUR = 3600

jobs = Integer(ENV["JOBS"])
scheduled = ARGV[0] == "sidekiq-scheduled"
Sidekiq.configure_client { |config| config.redis = { url: ENV["REDIS"] } }
backlog = scheduled ? Sidekiq::ScheduledSet.new : Sidekiq::Queue.new
options = scheduled ? { "at" => Time.now.to_f + HOUR } : {}

jobs.times.each_slice(BULK) do |mails|
  Sidekiq::Client.push_bulk({ "class" => "Send", "args" => mails.map { |mail| [mail] } }.merge(options))
end
abort "#{backlog.size} jobs were added" unless backlog.size == jobs
$stdout.sync = true
puts "filled"
$stdin.gets

begun = Process.clock_gettime(Process::CLOCK_MONOTONIC)
backlog.clear
puts format("%.3f", Process.clock_gettime(Process::CLOCK_MONOTONIC) - begun)
abort "#{backlog.size} jobs are left" unless backlog.size == 0
