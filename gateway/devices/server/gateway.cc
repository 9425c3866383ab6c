#include "gateway/devices/server/gateway.h"

#include <algorithm>
#include <array>
#include <bit>
#include <functional>
#include <future>
#include <utility>

#include "core/base/gather.h"
#include "core/io/processors.h"
#include "core/io/thread_name.h"
#include "gateway/devices/server/downloads.h"
#include "gateway/devices/server/retained_reads.h"

namespace causeway::net {
namespace {

void add(ShardStatus& sum, const ShardStatus& one) {
    using Numbers = std::array<std::uint64_t, sizeof(session::Counters) / sizeof(std::uint64_t)>;
    auto total = std::bit_cast<Numbers>(sum.sessions);
    std::ranges::transform(total, std::bit_cast<Numbers>(one.sessions), total.begin(), std::plus{});
    sum.sessions = std::bit_cast<session::Counters>(total);
    constexpr std::uint64_t ShardStatus::*kCounters[] = {
        &ShardStatus::connections,        &ShardStatus::online,
        &ShardStatus::accepted,           &ShardStatus::refused_full,
        &ShardStatus::refused_address,    &ShardStatus::refused_client,
        &ShardStatus::refused_busy,       &ShardStatus::connects_queued,
        &ShardStatus::accept_pauses,      &ShardStatus::handshakes,
        &ShardStatus::half_open,          &ShardStatus::connect_queue,
        &ShardStatus::connects_in_flight, &ShardStatus::handshakes_under_way,
        &ShardStatus::handshake_queue,    &ShardStatus::connection_bytes,
        &ShardStatus::table_bytes,        &ShardStatus::tls_failed,
        &ShardStatus::tls_resumed,        &ShardStatus::tls_psk,
        &ShardStatus::tls_dismissed,      &ShardStatus::proxy_failed,
        &ShardStatus::websocket_refused,  &ShardStatus::bytes_in,
        &ShardStatus::unavailable,        &ShardStatus::paused,
        &ShardStatus::paused_unread,      &ShardStatus::sent_twice,
        &ShardStatus::tls_handed_over,    &ShardStatus::lobby,
        &ShardStatus::left_lobby,         &ShardStatus::seen_dropped};
    for (const auto counter : kCounters) {
        sum.*counter += one.*counter;
    }
    for (const auto counter : {&Pacing::opens, &Pacing::subscribes, &Pacing::closes,
                               &Pacing::window, &Pacing::slowdowns}) {
        sum.pacing.*counter += one.pacing.*counter;
    }
    for (std::size_t i = 0; i < auth::kDenials; ++i) {
        sum.auth.denied[i] += one.auth.denied[i];
    }
    for (std::size_t i = 0; i < auth::kSchemes; ++i) {
        sum.auth.granted[i] += one.auth.granted[i];
    }
    sum.memory.bytes += one.memory.bytes;
    sum.memory.bytes_max += one.memory.bytes_max;
    sum.memory.line += one.memory.line;
    sum.publish_latency.add(one.publish_latency);
    sum.login_latency.add(one.login_latency);
    sum.auth.rechecked += one.auth.rechecked;
    sum.auth.closed += one.auth.closed;
    sum.auth.password_hashes += one.auth.password_hashes;
    sum.auth.passwords_recognized += one.auth.passwords_recognized;
}

}  // namespace

Result<std::unique_ptr<Gateway>> Gateway::open(const GatewayOptions& options,
                                               const Shard::MakeSubmitter& make_submitter,
                                               const MakeFileReader& make_reader) {
    std::unique_ptr<Gateway> gateway(new Gateway);
    gateway->workers_ = std::make_unique<identity::SlowWorkers>(options.shard.auth.slow_threads,
                                                                options.shard.auth.slow_queue_max);
    ShardOptions shard_options = options.shard;
    shard_options.auth.known_logins =
        std::make_shared<identity::KnownLogins>(identity::random_text());
    shard_options.limits.rates = &gateway->rates_;
    shard_options.auth.connections_max = options.shard.connections_max;
    shard_options.auth.admits_tokens = std::ranges::any_of(
        options.listeners, [](const ListenerOptions& one) { return one.of_driver.has_value(); });
    if (shard_options.memory_bytes_max == 0) {
        shard_options.memory_bytes_max = io::usable_memory_bytes(io::cgroup_limits()) / 4;
    }
    shard_options.memory_bytes_max /= options.loops;
    AdmissionOptions& admission = shard_options.admission;
    admission.half_open_max = std::max(1U, admission.half_open_max / options.loops);
    // They count as half open, and must leave room for others.
    shard_options.auth.delayed_refusals_max = admission.half_open_max / 2;
    if (admission.accept_rate_max != 0) {
        admission.accept_rate_max = std::max(1U, admission.accept_rate_max / options.loops);
    }
    for (std::uint32_t i = 0; i < options.loops; ++i) {
        shard_options.random = options.shard.random + i;
        auto shard = std::make_unique<Shard>(shard_options, *gateway->workers_, gateway->counts_,
                                             gateway->choices_, *gateway->queue_consumers_);
        for (std::size_t at = 0; at < options.listeners.size(); ++at) {
            ListenerOptions listener = options.listeners[at];
            if (i != 0) {
                listener.port = gateway->ports_[at];
                listener.first = false;
            }
            const auto port = shard->listeners().listen(listener);
            if (!port) {
                return tl::unexpected(port.error());
            }
            if (i == 0) {
                gateway->ports_.push_back(*port);
            }
        }
        gateway->sheddings_.emplace_back(shard->connections());
        gateway->shards_.push_back(std::move(shard));
    }
    gateway->downloads_ = std::make_unique<downloads::NodeDownloads>(
        options.downloads.cache_bytes_max, options.downloads.bytes_rate_max);
    for (auto& shard : gateway->shards_) {
        shard->attach(make_submitter);
        gateway->responders_.push_back(std::make_unique<RetainedReads>(*shard));
        if (make_reader) {
            gateway->responders_.push_back(
                std::make_unique<Downloads>(*shard, *gateway->downloads_, options.downloads,
                                            make_reader(shard->loop(), *shard->guest().submitter)));
        }
    }
    return gateway;
}

Gateway::Gateway() = default;

Gateway::~Gateway() { stop(); }

std::string Gateway::download_metrics() const { return downloads_->metrics(); }

void Gateway::start() {
    for (auto& shard : shards_) {
        threads_.emplace_back([&shard, number = threads_.size()] {
            io::name_thread("gateway-" + std::to_string(number));
            shard->loop().run();
        });
    }
}

void Gateway::close_listeners() {
    for (auto& shard : shards_) {
        shard->loop().post([&shard] { shard->listeners().close(); });
    }
}

void Gateway::shed(std::size_t count, Shed why) {
    shed_from(shed_turn_++ % shards_.size(), shards_.size(), count, why);
}

// The loops take turns, and one that has too few passes the rest on.
void Gateway::shed_from(std::size_t shard, std::size_t shards_left, std::size_t count, Shed why) {
    shards_[shard]->loop().post([this, shard, shards_left, count, why] {
        const std::size_t rest = count - sheddings_[shard].shed(count, why);
        if (rest != 0 && shards_left > 1) {
            shed_from((shard + 1) % shards_.size(), shards_left - 1, rest, why);
        }
    });
}

void Gateway::shut_down(std::uint64_t grace_ms) {
    std::vector<std::future<void>> ended;
    for (auto& shard : shards_) {
        auto done = std::make_shared<std::promise<void>>();
        ended.push_back(done->get_future());
        shard->loop().post([&shard, grace_ms, done] {
            shard->shut_down(grace_ms, [done] { done->set_value(); });
        });
    }
    for (auto& one : ended) {
        one.wait();
    }
}

void Gateway::stop() {
    for (auto& shard : shards_) {
        shard->loop().stop();
    }
    for (std::thread& thread : threads_) {
        thread.join();
    }
    threads_.clear();
}

void Gateway::change_then_recheck(TrustChange kind, const std::function<void(Shard&)>& change) {
    const auto changed = after_all(shards_.size(), [this, kind] {
        for (auto& shard : shards_) {
            shard->loop().post([&shard, kind] { shard->recheck(kind); });
        }
    });
    for (auto& shard : shards_) {
        shard->loop().post([&shard, change, changed] {
            change(*shard);
            changed->arrive();
        });
    }
}

void Gateway::set_tls(std::size_t listener, const ListenerTls& tls, bool recheck) {
    change_then_recheck(recheck ? TrustChange::kTls : TrustChange::kNone,
                        [listener, tls](Shard& shard) { shard.listeners().set_tls(listener, tls); });
}

void Gateway::publish(std::vector<SysMessage> messages) {
    Shard& first = *shards_.front();
    first.loop().post([&first, messages = std::move(messages)] { first.publish(messages); });
}

void Gateway::wake_queues(const std::vector<std::string>& queues) {
    for (auto& shard : shards_) {
        shard->loop().post([&shard, queues] { shard->wake_queues(queues); });
    }
}

void Gateway::set_auth_settings(const std::shared_ptr<const auth::Settings>& settings) {
    change_then_recheck(TrustChange::kTokenKeys,
                        [settings](Shard& shard) { shard.authenticator().set_settings(settings); });
}

void Gateway::status(io::Loop& loop, absl::AnyInvocable<void(ShardStatus)> take) {
    const auto gathering = gather<ShardStatus>(shards_.size(), std::move(take));
    for (auto& shard : shards_) {
        shard->loop().post([&shard, &loop, gathering] {
            loop.post([gathering, one = shard->status()] {
                add(gathering->whole, one);
                gathering->arrive();
            });
        });
    }
}

}  // namespace causeway::net
