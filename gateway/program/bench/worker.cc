// A worker's life: connecting its clients, listening to the coordinator, and the end.
#include "gateway/program/bench/worker.h"

#include <sys/resource.h>

#include <algorithm>
#include <cstring>

namespace causeway::bench {
namespace {

constexpr std::uint64_t kNsPerSecond = 1'000'000'000;
constexpr std::uint64_t kTickMs = 10;
constexpr std::uint32_t kTicksPerProgress = 5;
// Connections under way at once, in all processes: fewer than the 100 that mosquitto lets wait, for
// a SYN beyond that is dropped and comes again a second later. A rate asked for is kept all the
// same.
constexpr std::uint32_t kConnectingMax = 64;
constexpr std::uint32_t kConnectingAtRateMax = 4096;
// A device sends its CONNECT as soon as it has a socket, and not when thousands of others have one.
constexpr std::uint32_t kConnectsPerTurn = 16;

std::uint64_t cpu_ns() {
    rusage usage{};
    getrusage(RUSAGE_SELF, &usage);
    const auto ns = [](const timeval& time) {
        return static_cast<std::uint64_t>(time.tv_sec) * kNsPerSecond +
               static_cast<std::uint64_t>(time.tv_usec) * 1000;
    };
    return ns(usage.ru_utime) + ns(usage.ru_stime);
}

std::uint64_t to_ms(double seconds) { return static_cast<std::uint64_t>(seconds * 1000); }

}  // namespace

Worker::Worker(const Plan& plan, std::uint32_t process, std::shared_ptr<ssl_ctx_st> tls,
               Channel channel)
    : plan_(plan),
      process_(process),
      channel_(std::move(channel)),
      setup_{&plan, std::move(tls)},
      publishing_(loop_, plan, process, outcome_),
      timers_(loop_, {.resolution_ms = 50, .buckets = 2048},
              [this](std::uint64_t client) { timer_fired(client); }),
      tick_timer_(loop_, [this] { tick(); }),
      turn_hook_(loop_.at_turn_end([this] { turn_end(); })) {
    make_clients();
    connect_limit_ = plan.steps > 0 ? 0 : connect_limit_;
    random_ += process;
}

void Worker::make_clients() {
    for (std::uint32_t i = process_; i < plan_.clients(); i += plan_.run.processes) {
        Client& client = clients_.emplace_back(setup_, *this, place_of(plan_, i));
        client.notes.client = static_cast<std::uint32_t>(clients_.size() - 1);
        if (client.place().role == Role::kPublisher) {
            client.notes.of_role = publishing_.add(client);
        } else if (client.place().role == Role::kSubscriber) {
            client.notes.of_role = static_cast<std::uint32_t>(subscribers_.size());
            subscribers_.emplace_back(plan_, client, outcome_);
        }
    }
}

void Worker::run() {
    outcome_.counters.publishing = 1;
    connect_begin_ns_ = io::PreciseTimer::now_ns();
    tick_timer_.start(0, plan_.only_holds_from_the_start() ? kHoldingTickMs : kTickMs);
    while (!stopped_) {
        loop_.turn();
    }
    finish();
}

void Worker::turn_end() {
    if (next_to_connect_ < clients_.size()) {
        connect_more();
    }
}

void Worker::connect_more() {
    const std::uint64_t now_ns = io::PreciseTimer::now_ns();
    std::uint64_t allowed = std::min<std::uint64_t>(clients_.size(), connect_limit_);
    if (plan_.run.connect_rate > 0) {
        const double rate = plan_.run.connect_rate / plan_.run.processes;
        const double passed_s = static_cast<double>(now_ns - connect_begin_ns_) / kSecondNs;
        allowed = std::min<std::uint64_t>(allowed, static_cast<std::uint64_t>(passed_s * rate) + 1);
    }
    const std::uint32_t connecting_max = plan_.run.at_once ? kConnectionsMax
                                         : plan_.run.connect_rate > 0
                                             ? kConnectingAtRateMax
                                             : std::max(kConnectingMax / plan_.run.processes, 1U);
    for (std::uint32_t left = kConnectsPerTurn;
         next_to_connect_ < allowed && connecting_ < connecting_max; --left) {
        if (left == 0) {
            loop_.again();
            return;
        }
        Client& client = clients_[next_to_connect_++];
        ++connecting_;
        outcome_.first_connect_ns = std::min(outcome_.first_connect_ns, now_ns);
        // At once: from when it would have begun, had they not taken turns here.
        client.notes.first_connect_ns = plan_.run.at_once ? connect_begin_ns_ : now_ns;
        connect(client);
    }
}

void Worker::connect(Client& client) {
    ++client.notes.tries;
    client.notes.timer = timers_.arm_after(to_ms(plan_.run.connect_timeout_s), client.notes.client);
    const std::uint64_t global =
        std::uint64_t{client.notes.client} * plan_.run.processes + process_;
    client.connect(loop_, plan_.sources.of(static_cast<std::uint32_t>(global)));
}

bool Worker::try_again(Client& client) {
    if (client.notes.tries > plan_.run.retries) {
        return false;
    }
    random_ = random_ * 6364136223846793005U + 1442695040888963407U;
    const std::uint64_t said_ms = std::uint64_t{client.retry_after_s()} * 1000;
    const std::uint64_t wait_ms = said_ms + (said_ms == 0 ? 500 : 0) + (random_ >> 33) % 2000;
    client.notes.timer = timers_.arm_after(wait_ms, client.notes.client);
    return true;
}

void Worker::on_connack(Client& client, const mqtt::Connack& connack, std::uint64_t now_ns) {
    outcome_.connect_ns.record(now_ns - client.notes.first_connect_ns);
    outcome_.last_connack_ns = std::max(outcome_.last_connack_ns, now_ns);
    if (client.place().role == Role::kSubscriber) {
        subscribers_[client.notes.of_role].subscribe();
        return;
    }
    std::string_view why;
    if (client.place().role == Role::kPublisher &&
        !publishing_[client.notes.of_role].accept(connack, why)) {
        client.fail(why);
        return;
    }
    ready(client, now_ns);
}

void Worker::ready(Client& client, std::uint64_t now_ns) {
    client.notes.ready = true;
    ++outcome_.counters.connected;
    ++outcome_.counters.open;
    timers_.cancel(client.notes.timer);
    if (plan_.client.keep_alive_s > 0) {
        client.notes.timer =
            timers_.arm_after(plan_.client.keep_alive_s * 750ULL, client.notes.client);
    }
    settled();
    if (publishing_.running() && client.place().role == Role::kPublisher) {
        publishing_.pump(client.notes.of_role, now_ns);
    }
}

void Worker::settled() {
    --connecting_;
    if (++settled_ == clients_.size()) {
        channel_.send(FrameKind::kReady, encode_counters(outcome_.counters));
    }
}

void Worker::on_packet(Client& client, const mqtt::Packet& packet, std::uint64_t now_ns) {
    if (stopped_) {
        return;
    }
    if (client.place().role == Role::kPublisher) {
        if (!publishing_[client.notes.of_role].on_ack(packet, now_ns, publishing_.window())) {
            client.fail("the broker acknowledged what was not sent");
        } else {
            publishing_.pump(client.notes.of_role, now_ns);
        }
        return;
    }
    if (client.place().role != Role::kSubscriber) {
        return;  // What a persistent session still owes.
    }
    Subscriber& subscriber = subscribers_[client.notes.of_role];
    if (const auto* publish = std::get_if<mqtt::Publish>(&packet)) {
        subscriber.on_publish(*publish, now_ns, publishing_.window());
    } else if (const auto* pubrel = std::get_if<mqtt::Pubrel>(&packet)) {
        subscriber.on_pubrel(*pubrel);
    } else if (const auto* suback = std::get_if<mqtt::Suback>(&packet);
               suback != nullptr && !client.notes.ready) {
        std::string_view why;
        if (subscriber.accept(*suback, why)) {
            ready(client, now_ns);
        } else {
            client.fail(why);
        }
    }
}

void Worker::on_gone(Client& client, std::string_view why) {
    timers_.cancel(client.notes.timer);
    outcome_.reasons.add(why);
    if (!client.notes.ready) {
        if (try_again(client)) {
            return;
        }
        ++outcome_.counters.refused;
        settled();
        return;
    }
    ++outcome_.counters.broken;
    --outcome_.counters.open;
    if (client.place().role == Role::kPublisher) {
        publishing_[client.notes.of_role].give_up(io::PreciseTimer::now_ns(), publishing_.window());
    }
}

void Worker::timer_fired(std::uint64_t index) {
    if (stopped_) {
        return;
    }
    Client& client = clients_[index];
    if (client.state() == Client::State::kGone) {
        connect(client);
        return;
    }
    if (!client.notes.ready) {
        client.fail("no CONNACK in time");
        return;
    }
    client.notes.timer = timers_.arm_after(plan_.client.keep_alive_s * 750ULL, client.notes.client);
    const bool publisher = client.place().role == Role::kPublisher;
    if (publisher && publishing_.running() && plan_.publish.qos == 0 && plan_.publish.rate == 0) {
        return;  // Its batches keep it alive.
    }
    if (client.pings_pending() > 0) {
        client.fail("no PINGRESP");
    } else {
        client.ping(publisher ? publishing_[client.notes.of_role].sent() : 0);
    }
}

void Worker::on_pingresp(Client& client, std::uint64_t mark, std::uint64_t now_ns) {
    if (client.place().role == Role::kPublisher) {
        publishing_[client.notes.of_role].on_pingresp(mark, now_ns, publishing_.window());
        publishing_.pump(client.notes.of_role, now_ns);
    }
}

void Worker::on_room(Client& client) {
    if (client.place().role == Role::kPublisher) {
        publishing_.pump(client.notes.of_role, io::PreciseTimer::now_ns());
    }
}

void Worker::tick() {
    take_commands();
    publishing_.end_if_due();
    // While it only holds its clients, the ticks themselves are rare.
    const bool holding = plan_.only_holds_from_the_start() ||
                         (plan_.only_holds() && publishing_.window().end_ns != 0);
    if (++ticks_ % kTicksPerProgress == 0 || holding) {
        channel_.send(FrameKind::kProgress, encode_counters(outcome_.counters));
    }
}

void Worker::take_commands() {
    while (const auto frame = channel_.receive()) {
        if (frame->kind == FrameKind::kGo && frame->bytes.size() == sizeof(std::uint64_t)) {
            std::uint64_t start_ns = 0;
            std::memcpy(&start_ns, frame->bytes.data(), sizeof(start_ns));
            publishing_.begin(start_ns);
            if (plan_.only_holds()) {
                tick_timer_.start(0, kHoldingTickMs);
            }
        } else if (frame->kind == FrameKind::kConnect &&
                   frame->bytes.size() == sizeof(std::uint64_t)) {
            std::uint64_t of_all = 0;
            std::memcpy(&of_all, frame->bytes.data(), sizeof(of_all));
            const std::uint64_t processes = plan_.run.processes;
            connect_limit_ = (of_all + processes - 1 - process_) / processes;
        } else if (frame->kind == FrameKind::kEnd) {
            publishing_.end_at(ByteReader(frame->bytes).u64());
        } else if (frame->kind == FrameKind::kStop) {
            stopped_ = true;
        }
    }
    stopped_ = stopped_ || channel_.closed();
}

void Worker::finish() {
    publishing_.give_up();
    for (Subscriber& subscriber : subscribers_) {
        subscriber.count_gaps();
    }
    // A turn flushes only so many DISCONNECTs, and a socket that waits for long is closed without.
    for (std::size_t done = 0; done < clients_.size() + 2 * io::kFlushesPerShortTurn; ++done) {
        if (done < clients_.size()) {
            timers_.cancel(clients_[done].notes.timer);
            clients_[done].disconnect();
        }
        if (done % io::kFlushesPerShortTurn == 0) {
            loop_.again();
            loop_.turn();
        }
    }
    outcome_.cpu_ns = cpu_ns();
    std::string bytes;
    outcome_.encode(bytes);
    channel_.send(FrameKind::kResult, bytes);
}

}  // namespace causeway::bench
