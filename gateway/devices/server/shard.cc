#include "gateway/devices/server/shard.h"

#include <algorithm>

#include "core/io/clock.h"
#include "core/message/body.h"
#include "core/message/reread.h"
#include "gateway/devices/server/sub_device_door.h"
#include "gateway/devices/server/tencent_clock.h"

namespace causeway::net {
namespace {

// One whose CLOSE is held back has no socket, and its device may be the one that asks for a place.
std::uint64_t with_socket(std::uint64_t connections, const Submitter& submitter) {
    return connections - std::min<std::uint64_t>(connections, submitter.pacing().closes);
}

// Of all protocols.
std::uint64_t all_connections(const ShardStatus& status, const Guest& guest) {
    return status.connections + (guest.driver != nullptr ? guest.driver->connection_count() : 0);
}

}  // namespace

Shard::Shard(const ShardOptions& options, identity::SlowWorkers& workers,
             identity::ProductCounts& counts, identity::PskChoices& choices,
             std::atomic<std::size_t>& queue_consumers)
    : options_(options),
      clock_(loop_),
      authenticator_(loop_, options.auth, workers, counts, choices, options.random, *this),
      admission_(options.admission, options.tls_handshakes_per_turn, options.random, clock_, *this),
      trimmer_(loop_, admission_),
      listeners_({loop_, admission_, authenticator_, options_.auth.refusals.get(), status_,
                  [this](std::uint64_t nonce) { return channel(nonce); },
                  [this](const history::Note& note) { connections_.shared().history.add(note); }},
                 std::bind_front(&Shard::accept, this)),
      lobby_(options.admission.lobby_max, MonoMs{options.limits.connect_timeout_s} * 1000, clock_,
             *this),
      queues_(loop_, options.output_bytes_max, queue_consumers),
      seen_(loop_, options.node_name, options.random, [this] { on_released(); }),
      connections_(loop_, options_, status_, queues_.consumers(), seen_, [this] { on_released(); }),
      fan_out_(options.output_bytes_max, clock_, connections_),
      checks_(connections_, authenticator_.memberships()),
      recheck_(clock_, checks_),
      shut_down_{io::Timer(loop_, [this] {
          if (shut_down_.done) {
              std::exchange(shut_down_.done, nullptr)();
          }
      })} {
    options_.limits.features_of = [this](std::string_view product) {
        const auto catalogue = authenticator_.memberships().known_catalogue();
        return catalogue == nullptr ? shadow::Features() : catalogue->features_of(product);
    };
    options_.limits.cluster.product_of_things = [this] {
        const auto catalogue = authenticator_.memberships().known_catalogue();
        return catalogue != nullptr && catalogue->aws_products.size() == 1
                   ? std::string_view(catalogue->aws_products[0])
                   : std::string_view();
    };
    options_.limits.cluster.format_level = [this]() -> std::uint32_t {
        const auto catalogue = authenticator_.memberships().known_catalogue();
        return catalogue == nullptr ? 0 : catalogue->level;
    };
    options_.limits.cluster.allows_qos0 = std::bind_front(&QueuePermits::allows, &queues_.permits());
    options_.limits.memory.bodies = &connections_.memory().bodies();
    options_.limits.memory.may_reread = [this] {
        const auto catalogue = authenticator_.memberships().known_catalogue();
        return catalogue != nullptr && catalogue->level >= kLevelOfRereads;
    };
    connections_.responders().add_owned(std::make_unique<TencentClock>(connections_));
    loop_.set_handshakes_per_turn(options.tls_handshakes_per_turn);
}

Shard::~Shard() { authenticator_.detach(); }

void Shard::attach(const MakeSubmitter& make_submitter) {
    submitter_ = make_submitter(loop_, *this);
    guest_.submitter = submitter_.get();
    connections_.responders().add(std::make_unique<SubDeviceDoor>(
        SubDeviceDoor::Uses{connections_, *submitter_, memberships(), seen_, options_.auth}));
    authenticator_.attach(*submitter_);
    options_.limits.quotas = memberships().rate_quotas();
    connections_.attach(*submitter_, std::bind_front(&QueueFeed::knows_permits, &queues_));
    queues_.attach(*submitter_, connections_);
    seen_.attach(*submitter_, connections_.slots(), authenticator_.memberships());
    hook_ = loop_.at_turn_end([this] { end_turn(); });
    admission_.start(options_.core_wait_ms);
}

void Shard::end_turn() {
    admission_.serve_handshakes();
    recheck_.end_turn();
    admission_.serve_connects();
    lobby_.end_turn();
    fan_out_.end_turn();
    if (shut_down_.last_reads != 0) {
        loop_.again();
        if (--shut_down_.last_reads == 0) {
            connections_.stop_reading();
            if (guest_.driver != nullptr) {
                guest_.driver->shut_down([this] { on_released(); });
            }
            const bool is_over = all_connections(status_, guest_) == 0 && seen_.reports().idle();
            shut_down_.grace.start(is_over ? 0 : shut_down_.grace_ms);
        }
    }
    connections_.memory().end_turn();
    queues_.end_turn();
    submitter_->flush();
    trimmer_.end_turn();
    memberships().count_open(with_socket(all_connections(status_, guest_), *submitter_));
}

void Shard::recheck(TrustChange change) {
    if (change == TrustChange::kTokenKeys) {
        on_recheck({}, false, true);
    } else if (change == TrustChange::kTls) {
        recheck_.on_trust_changed();
        if (guest_.driver != nullptr) {
            guest_.driver->on_trust_changed();
        }
    }
}

void Shard::accept(io::AnyStreamPtr stream, const transport::Listener& listener, bool has_room) {
    transport::Lobby::Guest guest{std::move(stream), {}, &listener};
    guest.host = transport::host_of(*guest.stream);
    guest.tls = listener.options.tls != nullptr;
    if (shut_down_.begun || !has_room) {
        refuse(guest, shut_down_.begun ? history::Cause::kStopping : history::Cause::kNodeFull);
    } else if (listener.options.proxy_protocol || admission_.admit_address(guest.host)) {
        lobby_.enter(std::move(guest));
    } else {
        refuse(guest, history::Cause::kAddressRate);
    }
}

void Shard::let_in(transport::Lobby::Guest guest) {
    if (memberships().count_open(with_socket(all_connections(status_, guest_), *submitter_) + 1) >
        options_.connections_max) {
        refuse(guest, history::Cause::kNodeFull);
        return;
    }
    if (guest.listener->options.of_driver) {
        guest_.driver->let_in(std::move(guest));
        return;
    }
    ++status_.accepted;
    connections_.add(std::move(guest));
}

void Shard::refuse(const transport::Lobby::Guest& guest, history::Cause cause) {
    ++status_.accepted;
    status_.refused_full += cause == history::Cause::kAddressRate ? 0 : 1;
    connections_.shared().history.add({.cause = cause,
                             .address = guest.host,
                             .listener = guest.listener->name,
                             .time_ms = io::boot_ms()});
}

transport::Channel* Shard::channel(std::uint64_t nonce) const {
    if ((nonce & transport::Driver::kNonceBit) != 0) {
        return guest_.driver->channel(nonce);
    }
    Connection* connection = connections_.find_open(nonce);
    return connection == nullptr ? nullptr : &connection->channel();
}

void Shard::begin_handshake(std::uint64_t nonce) {
    trimmer_.count();
    channel(nonce)->step(transport::event::Turn{});
}

bool Shard::call_connect(std::uint64_t nonce) {
    channel(nonce)->step(transport::event::Turn{});
    Connection* connection = connections_.slots().find(nonce);
    return connection == nullptr || !connection->paused();
}

void Shard::on_attempt(std::uint64_t nonce) {
    if (transport::Channel* waiting = channel(nonce)) {
        waiting->step(transport::event::Answered{});
    }
}

void Shard::on_recheck(const std::vector<std::string>& devices, bool all_devices, bool catalogue) {
    options_.limits.quotas = memberships().rate_quotas();
    recheck_.on_registry_changed(devices, all_devices, catalogue);
    SubDeviceDoor& sub_devices = connections_.responders().sub_devices();
    all_devices || catalogue ? sub_devices.on_all_changed() : sub_devices.on_records_changed(devices);
}

void Shard::on_released() {
    trimmer_.count();
    memberships().count_open(with_socket(all_connections(status_, guest_), *submitter_));
    if (!connections_.shared().reads && all_connections(status_, guest_) == 0 && seen_.reports().idle()) {
        shut_down_.grace.start(0);
    }
}

void Shard::on_result(const CommandTag& tag, ResultCode code, std::string_view detail) {
    if (tag.slot == QueueFeed::kSlot) {
        queues_.consumers().on_result(tag.token, code, detail, loop_.now_ms());
    } else if (tag.slot == SeenReports::kSlot) {
        seen_.on_result(tag, code);
    } else if (Guest::has(tag.slot)) {
        guest_.events->on_result(tag, code, detail);
    } else {
        connections_.on_result(tag, code, detail);
    }
}

void Shard::on_result_lost(const CommandTag& tag, bool sent) {
    if (tag.slot == QueueFeed::kSlot) {
        queues_.consumers().on_result_lost(tag.token, loop_.now_ms());
    } else if (tag.slot == SeenReports::kSlot) {
        seen_.on_result(tag, std::nullopt);
    } else if (Guest::has(tag.slot)) {
        guest_.events->on_result_lost(tag, sent);
    } else {
        connections_.on_result_lost(tag, sent);
    }
}

void Shard::on_outputs(const StreamOutputs& outputs) {
    for (const Takeover& takeover : outputs.takeovers) {
        connections_.on_takeover(takeover);
    }
    fan_out_.take(outputs);
}

void Shard::on_room() {
    // Whoever is first may take all the room. Multiples of the golden ratio give devices and apps
    // half of the turns each, in no rhythm that a set's room could follow.
    const bool apps_first = (++room_rounds_ * 0x9E37'79B9U) >> 31U != 0;
    if (guest_.events != nullptr && apps_first) {
        guest_.events->on_room();
    }
    connections_.on_room();
    queues_.consumers().on_core_room(loop_.now_ms());
    if (guest_.events != nullptr && !apps_first) {
        guest_.events->on_room();
    }
}

void Shard::on_home_lost(GroupId home) {
    connections_.on_home_lost(home);
    if (guest_.events != nullptr) {
        guest_.events->on_home_lost(home);
    }
}

void Shard::on_split(GroupId parent, GroupId child) {
    connections_.on_split(parent, child);
    if (guest_.events != nullptr) {
        guest_.events->on_split(parent, child);
    }
}

void Shard::shut_down(std::uint64_t grace_ms, io::Task done) {
    shut_down_.begun = true;
    shut_down_.grace_ms = grace_ms;
    shut_down_.done = std::move(done);
    listeners_.close();
    lobby_.clear();
    submitter_->end_pacing();
    queues_.stop();
    seen_.stop();
    // The rest of this turn may be behind some of the sockets; the next one sees them all.
    shut_down_.last_reads = 2;
    loop_.again();
}

void Shard::publish(const std::vector<SysMessage>& messages) {
    for (const SysMessage& message : messages) {
        const std::string body = make_body({}, message.payload);
        Publish publish;
        publish.topic = message.topic;
        publish.body = body;
        publish.qos = 0;
        if (submitter_->has_room(submitter_->home(message.topic))) {
            submitter_->submit_unlogged(message.topic, publish);
        }
    }
}

ShardStatus Shard::status() const {
    ShardStatus status = status_;
    static_cast<transport::AdmissionStatus&>(status) = admission_.status();
    status.auth = authenticator_.status();
    status.lobby = lobby_.size();
    status.left_lobby = lobby_.gave_up();
    status.pacing = submitter_->pacing();
    status.sent_twice = submitter_->sent_twice();
    status.seen_dropped = seen_.reports().dropped();
    status.unavailable = submitter_->all_available() ? 0 : 1;
    status.connection_bytes = status.connections * (sizeof(Connection) + sizeof(io::TcpStream));
    status.table_bytes = connections_.table_bytes();
    status.memory.bytes = connections_.memory().bytes();
    status.memory.bytes_max = connections_.memory().share();
    status.memory.line = connections_.memory().line_size();
    return status;
}

}  // namespace causeway::net
