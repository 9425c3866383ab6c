#include "test/sim/cluster/gateway.h"

#include <algorithm>

#include "gateway/devices/mqtt/decode.h"
#include "gateway/streams/jobs/keeper.h"

namespace causeway::sim {
namespace {

constexpr TimeUs kTick = 20 * kMs;
constexpr std::uint32_t kApplications = ~0U;  // the slot in the tags of their commands
// limits.output_bytes_max. It must have room for what an inbox sends at once, or a client with a
// backlog is closed each time it returns. A slow reader is closed early, until the faults end.
constexpr std::size_t kOutputBytesMax = 8U << 20;
constexpr std::size_t kSlowOutputBytesMax = 64U << 10;

constexpr std::uint64_t nonce_of(std::uint32_t slot, std::uint32_t generation) {
    return std::uint64_t{slot} << 32 | generation;
}

// A user name is the key of a device, whose permissions allow everything.
session::LoginGrant admission_of_device(std::string_view key) {
    const std::vector<auth::Permission> all{{true, true, true, 0b111, {}, {"#"}}};
    const std::array<auth::Policy::List, 1> lists{all};
    session::LoginGrant admission;
    admission.access =
        auth::Access::bind(auth::Policy::compile(lists), {std::string(key), {}, {}, {}});
    admission.device_registration_id = kUnnumbered;
    return admission;
}

}  // namespace

struct SimGateway::Streaming {
    explicit Streaming(SetClient& sets) : client(sets) {}

    partitions::Client client;
    upkeep::Keeper keeper{
        client, {.leads = [](GroupId) { return true; }, .keys_max = 6, .compaction_rest_ms = 700}};
};

SimGateway::SimGateway(World& world, GatewayHost& host, const node::StreamsOptions& options,
                       const session::Limits& limits, std::uint64_t random)
    : world_(world),
      host_(host),
      streams_(
          options, *this, [this](node::FrameFromLoop message) { host_.from_loop(std::move(message)); },
          host.now_ms()),
      limits_(limits),
      random_(random) {
    effects_.run.core = &streams_;
    streams_.watch_splits([this](GroupId, GroupId) { polls_.wake({}); });
    host_.soon(world_.random.below(kTick), [this] { tick(); });
}

SimGateway::~SimGateway() = default;

void SimGateway::serve_streams() {
    streaming_ = std::make_unique<Streaming>(sets_);
    streams_.records()->watch(
        [this](GroupId set, const auto& keys) { streaming_->keeper.on_changed(set, keys); });
}

partitions::Client& SimGateway::stream_client() { return streaming_->client; }

void SimGateway::tick() {
    host_.soon(kTick, [this] { tick(); });
    gone_.clear();
    std::erase_if(sockets_, [](const auto& known) { return known.expired(); });
    const MonoMs now = host_.now_ms();
    for (std::size_t i = 0; i < slots_.size(); ++i) {
        Connection* connection = slots_[i].connection.get();
        if (connection == nullptr) {
            continue;
        }
        if (connection->session.awaits_room()) {
            perform(*connection);
        }
        const MonoMs due = connection->session.deadline();
        if (due != 0 && due <= now) {
            connection->session.on_timer(now, effects_);
            perform(*connection);
            release_if_done(*connection);
        }
    }
    streams_.on_tick(now);
    sets_.on_timer();
    flush();
}

void SimGateway::take(std::vector<node::ToLoop>& messages) {
    streams_.take(messages, host_.now_ms());
    flush();
}

void SimGateway::queues_ready(std::vector<std::string> queues) {
    if (polls_.waiters()->load() != 0 || streaming_) {
        host_.soon(world_.delay(20, 2 * kMs), [this, queues = std::move(queues)] {
            polls_.wake(queues);
            if (streaming_) {
                streaming_->client.news.wake(queues);
            }
            flush();
        });
    }
}

void SimGateway::die(bool silent) {
    for (const std::weak_ptr<Socket>& known : sockets_) {
        const SocketPtr socket = known.lock();
        if (!socket || socket->gateway != this) {
            continue;
        }
        socket->gateway = nullptr;
        const TimeUs told = silent ? 3 * kSecond : world_.random.below(20 * kMs);
        world_.after(socket->down.next(world_.now(), told), [socket] {
            if (socket->owner != nullptr) {
                socket->owner->on_closed(socket->connection);
            }
        });
    }
}

// --- sockets -----------------------------------------------------------------------------------

void SimGateway::accept(const SocketPtr& socket) {
    std::uint32_t index = 0;
    if (free_.empty()) {
        index = static_cast<std::uint32_t>(slots_.size());
        slots_.emplace_back();
    } else {
        index = free_.back();
        free_.pop_back();
    }
    Slot& slot = slots_[index];
    ++slot.generation;
    ++connections_;
    random_ = random_ * 6364136223846793005U + 1442695040888963407U;
    slot.connection =
        std::make_unique<Connection>(nonce_of(index, slot.generation), limits_, counters_, random_,
                                     host_.now_ms(), socket->translated);
    slot.connection->socket = socket;
    socket->nonce = slot.connection->nonce;
}

SimGateway::Connection* SimGateway::find(std::uint64_t nonce) {
    const auto index = static_cast<std::uint32_t>(nonce >> 32);
    if (index >= slots_.size() || slots_[index].generation != static_cast<std::uint32_t>(nonce)) {
        return nullptr;
    }
    return slots_[index].connection.get();
}

void SimGateway::on_bytes(std::uint64_t nonce, std::string_view bytes) {
    if (Connection* connection = find(nonce); connection != nullptr && connection->socket) {
        connection->kept.append(bytes);
        take_packets(*connection);
        release_if_done(*connection);
    }
    flush();
}

void SimGateway::on_end(std::uint64_t nonce) {
    if (Connection* connection = find(nonce); connection != nullptr && connection->socket) {
        connection->socket->gateway = nullptr;
        connection->left = true;
        end_if_left(*connection);
        release_if_done(*connection);
    }
    flush();
}

void SimGateway::ask(GroupId set, std::string_view command, Answer answer) {
    asked_.emplace(++questions_, std::move(answer));
    streams_.submit_to(set, command, CommandTag{kApplications, 1, questions_});
    flush();
}

void SimGateway::end_if_left(Connection& connection) {
    if (connection.left && connection.socket && (!connection.paused || connection.kept.empty())) {
        connection.socket = nullptr;
        connection.session.on_closed(effects_);
        perform(connection);
    }
}

void SimGateway::write(Connection& connection, std::string bytes) {
    SocketPtr socket = connection.socket;
    socket->queued += bytes.size();
    const TimeUs delay =
        socket->down.next(world_.now(), socket->read_delay + world_.delay(20, 2 * kMs));
    world_.after(delay, [socket, bytes = std::move(bytes)] {
        socket->queued -= bytes.size();
        if (socket->owner != nullptr) {
            socket->owner->on_bytes(socket->connection, bytes);
        }
    });
}

// What was written before arrives before the end when `flush`; else some of it may be lost.
void SimGateway::close(Connection& connection, bool flush) {
    SocketPtr socket = std::move(connection.socket);
    connection.socket = nullptr;
    connection.kept.clear();
    socket->gateway = nullptr;
    const TimeUs delay = flush ? socket->down.next(world_.now(), world_.delay(20, 2 * kMs))
                               : world_.delay(20, 2 * kMs);
    world_.after(delay, [socket] {
        if (socket->owner != nullptr) {
            socket->owner->on_closed(socket->connection);
        }
    });
}

// --- as gateway/devices/server
// ----------------------------------------------------------------------------

bool SimGateway::may_read(Connection& connection) const {
    return connection.session.takes_packets() && connection.session.finds_room(streams_);
}

void SimGateway::pause(Connection& connection) {
    if (!connection.paused) {
        connection.paused = true;
        paused_.push_back(connection.nonce);
    }
}

void SimGateway::take_packets(Connection& connection) {
    std::string bytes = std::exchange(connection.kept, {});
    std::size_t taken = 0;
    while (connection.socket && taken < bytes.size()) {
        if (connection.paused || !may_read(connection)) {
            pause(connection);
            break;
        }
        const auto result = mqtt::decode(std::string_view(bytes).substr(taken),
                                         connection.session.decode_options());
        if (std::holds_alternative<mqtt::NeedMore>(result)) {
            break;
        }
        if (const auto* error = std::get_if<mqtt::DecodeError>(&result)) {
            world_.fail("the gateway cannot decode a device's packet: " +
                        std::string(error->statement));
            return;
        }
        const auto& decoded = std::get<mqtt::Decoded>(result);
        if (effects_.run.waits && effects_.commands.size() + decoded.consumed > run_bytes_max) {
            perform(connection);  // as if the read had ended here
            continue;
        }
        if ((streams_.sets().size() > 1 || streams_.is_braked(streams_.sets().front())) &&
            !connection.session.has_its_turn(decoded.packet, streams_, effects_)) {
            perform(connection);
            pause(connection);
            break;
        }
        taken += decoded.consumed;
        const auto* connect = std::get_if<mqtt::Connect>(&decoded.packet);
        if (connect != nullptr && connect->user_name) {
            connection.session.admit(admission_of_device(*connect->user_name));
        }
        const bool available =
            connect == nullptr || streams_.available(streams_.home(connect->client_id));
        if (connect != nullptr && streams_.elsewhere() != nullptr) {
            connection.session.on_elsewhere(*connect, *streams_.elsewhere(), effects_);
        } else {
            connection.session.on_packet(decoded.packet, host_.now_ms(), available, effects_);
        }
        if (!effects_.run.waits) {
            perform(connection);
        }
    }
    if (effects_.run.waits) {
        perform(connection);
    }
    if (connection.socket && taken < bytes.size()) {
        connection.kept.insert(0, bytes, taken);
    }
}

bool SimGateway::submit(Connection& connection, const session::Effects::Submission& submission,
                        std::string_view command, const CommandTag& tag) {
    const session::Ticket ticket = session::ticket_of(tag.token);
    if (ticket == session::Ticket::kSubscribe) {
        connection.subscribe_is_next = connection.session.answered();
    }
    if (ticket != session::Ticket::kClose) {
        return submission.give_to(streams_, connection.session.client_id(), command, tag);
    }
    const std::uint64_t held = streams_.pacing().closes;
    const bool room = submission.give_to(streams_, connection.session.client_id(), command, tag);
    ByteReader in(command);
    CommandHeader header;
    Close close;
    if (streams_.pacing().closes > held && decode_header(in, header) && decode(in, close) &&
        close.reason != CloseReason::kLost) {
        world_.fail("INV-paced: the DISCONNECT of " + connection.session.client_id() + " waits");
    }
    return room;
}

// With several sets, a SUBSCRIBE may be answered long after it was performed.
void SimGateway::check_order(Connection& connection, std::uint64_t token) {
    if (session::ticket_of(token) == session::Ticket::kSubscribe) {
        connection.subscribe_is_next = false;
    } else if (streams_.sets().size() == 1 && connection.subscribe_is_next &&
               session::ticket_of(token) == session::Ticket::kPublish) {
        world_.fail("INV-paced: a publish of " + connection.session.client_id() +
                    " has passed its SUBSCRIBE");
    }
}

void SimGateway::perform(Connection& connection) {
    session::Effects& effects = effects_;
    connection.session.want_standby(has_standbys && connection.session.epoch() != 0 &&
                                    !connection.session.client_id().ends_with('2'));
    const auto tag_of = [&connection,
                         standby = connection.session.has_standby(streams_)](std::uint64_t token) {
        return CommandTag{static_cast<std::uint32_t>(connection.nonce >> 32),
                          static_cast<std::uint32_t>(connection.nonce), token, standby};
    };
    if (effects.withdraw) {
        const CommandTag tag = tag_of(*std::exchange(effects.withdraw, std::nullopt));
        connection.session.on_withdrawn(streams_.withdraw(connection.session.client_id(), tag),
                                        effects);
    }
    for (const auto& acknowledged : effects.acknowledged) {
        streams_.acknowledge(connection.session.client_id(), acknowledged.range,
                             acknowledged.urgent);
    }
    const std::string_view commands = effects.commands;
    bool full = false;
    for (const auto& submission : effects.submissions) {
        const CommandTag tag = tag_of(submission.token);
        full |= !submit(connection, submission, commands.substr(submission.begin, submission.size),
                        tag);
    }
    if (effects.has_unlogged) {
        full |= !streams_.submit_unlogged(effects.unlogged.key(), effects.unlogged);
    }
    if (connection.socket && !connection.left && !effects.bytes.empty()) {
        std::string bytes;
        std::size_t at = 0;
        for (const session::Effects::Piece& piece : effects.pieces) {
            bytes.append(effects.bytes, at, piece.at - at);
            bytes.append(piece.body.view());
            at = piece.at;
        }
        bytes.append(effects.bytes, at);
        write(connection, std::move(bytes));
    }
    const session::End end = effects.end;
    if (world_.traced() && end != session::End::kNone) {
        world_.note("gateway closes " + connection.session.client_id() + ": " +
                    std::string(effects.why));
    }
    effects.clear();
    if (end != session::End::kNone) {
        if (connection.socket) {
            close(connection, end == session::End::kFlush);
        }
    } else if (full && connection.socket) {
        pause(connection);
    }
    if (connection.socket && connection.session.ask_next_page(connection.socket->queued, effects)) {
        perform(connection);
    }
}

void SimGateway::release_if_done(Connection& connection) {
    if (!connection.session.finished() || connection.socket) {
        return;
    }
    const auto index = static_cast<std::uint32_t>(connection.nonce >> 32);
    Slot& slot = slots_[index];
    if (slot.connection.get() != &connection) {
        return;
    }
    --connections_;
    gone_.push_back(std::move(slot.connection));
    ++slot.generation;
    free_.push_back(index);
}

// --- SubmitterEvents ---------------------------------------------------------------------------

void SimGateway::on_result(const CommandTag& tag, ResultCode code, std::string_view detail) {
    if (tag.slot == SetClient::kSlot) {
        sets_.on_result(tag, code, detail);
        return;
    }
    if (tag.slot == kApplications) {
        asked_.extract(tag.token).mapped()(code, detail);
        return;
    }
    Connection* connection = find(nonce_of(tag.slot, tag.generation));
    if (connection == nullptr) {
        return;
    }
    check_order(*connection, tag.token);
    const bool waited = !connection->session.takes_packets();
    connection->session.on_result(tag.token, code, detail, effects_, host_.now_ms());
    perform(*connection);
    if (waited) {
        resume_if_ready(*connection);
    }
    release_if_done(*connection);
}

void SimGateway::resume_if_ready(Connection& connection) {
    if (connection.socket && connection.paused && may_read(connection)) {
        connection.paused = false;
        std::erase(paused_, connection.nonce);
        take_packets(connection);
        end_if_left(connection);
    }
}

void SimGateway::on_result_lost(const CommandTag& tag, bool sent) {
    if (tag.slot == SetClient::kSlot) {
        sets_.on_result_lost(tag, sent);
        return;
    }
    if (tag.slot == kApplications) {
        asked_.erase(tag.token);
        return;
    }
    if (Connection* connection = find(nonce_of(tag.slot, tag.generation))) {
        connection->session.on_result_lost(tag.token, sent, effects_);
        perform(*connection);
        resume_if_ready(*connection);
        release_if_done(*connection);
    }
}

void SimGateway::on_outputs(const StreamOutputs& outputs) {
    for (const Takeover& takeover : outputs.takeovers) {
        if (Connection* connection = find(takeover.nonce)) {
            connection->session.on_takeover(takeover.epoch, effects_);
            perform(*connection);
            release_if_done(*connection);
        }
    }
    for (const Delivery& delivery : outputs.deliveries) {
        Connection* connection = find(delivery.nonce);
        if (connection == nullptr || !connection->socket || connection->left) {
            continue;
        }
        if (delivery.release) {
            connection->session.on_release(delivery, effects_);
        } else {
            const Socket& socket = *connection->socket;
            const bool full =
                !delivery.paced &&
                socket.queued > (socket.read_delay != 0 ? kSlowOutputBytesMax : kOutputBytesMax);
            const session::Arrival arrival{outputs.time, host_.now_ms(), full};
            connection->session.on_delivery(delivery, outputs.messages[delivery.message], arrival,
                                            effects_);
        }
        perform(*connection);
        release_if_done(*connection);
    }
}

void SimGateway::on_room() {
    ++windows_reopened_;
    sets_.on_room();
    for (const std::uint64_t nonce : std::exchange(paused_, {})) {
        Connection* connection = find(nonce);
        if (connection == nullptr) {
            continue;
        }
        connection->paused = false;
        if (!connection->socket) {
            continue;
        }
        if (!may_read(*connection)) {
            pause(*connection);
            continue;
        }
        take_packets(*connection);
        end_if_left(*connection);
        release_if_done(*connection);
    }
}

void SimGateway::on_split(GroupId parent, GroupId child) {
    for (const Slot& slot : slots_) {
        if (slot.connection) {
            slot.connection->session.on_split(parent, child, streams_);
        }
    }
}

void SimGateway::on_home_covered(GroupId home) {
    for (const Slot& slot : slots_) {
        Connection* connection = slot.connection.get();
        if (connection != nullptr && streams_.home(connection->session.client_id()) == home) {
            connection->session.on_home_covered(effects_);
            perform(*connection);
        }
    }
}

void SimGateway::on_home_lost(GroupId home) {
    sets_.on_room();
    for (std::size_t i = 0; i < slots_.size(); ++i) {
        Connection* connection = slots_[i].connection.get();
        if (connection != nullptr && streams_.home(connection->session.client_id()) == home) {
            connection->session.on_stream_lost(effects_, streams_.elsewhere());
            perform(*connection);
            release_if_done(*connection);
        }
    }
}

}  // namespace causeway::sim
