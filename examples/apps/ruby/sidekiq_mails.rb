# Mails that Sidekiq sends. The worker is started with: sidekiq -r ./sidekiq_mails.rb
require "sidekiq"

redis = {
  url: ENV["REDIS"] + "/4",
  network_timeout: 30,
  reconnect_attempts: 100, # Until the server is back.
  reconnect_delay: 0.1
}
Sidekiq.logger.level = Logger::WARN
Sidekiq.configure_client { |config| config.redis = redis }
Sidekiq.configure_server { |config| config.redis = redis }

class Send
  include Sidekiq::Worker

  def perform(mail)
    File.write("sidekiq.done", "#{mail}\n", mode: "a")
  end
end

unless Sidekiq.server?
  ENV["JOBS"].to_i.times do |mail|
    Send.perform_async(mail)
    sleep 0.02
  rescue Redis::ConnectionError # The connection broke between the replies to one pipeline.
    retry
  end
end
