#include "gateway/devices/server/client_memory.h"

#include <algorithm>
#include <bit>
#include <functional>
#include <tuple>
#include <utility>

#include "core/io/tcp_stream.h"
#include "gateway/devices/server/connections.h"

namespace causeway::net {
namespace {

// What one Reread asks for, unless a message is larger.
constexpr std::size_t kRereadBytesMax = std::size_t{256} << 10;
// The answers of one entry travel in one frame. So a loop asks for no more while it awaits this
// much, or for clients of proven pace that much.
constexpr std::size_t kAskedBytesMax = std::size_t{1} << 20;
constexpr std::size_t kProvenAskedBytesMax = std::size_t{4} << 20;

// What the client has read and, above QoS 0, acknowledged. The buffers of kernels take much from a
// client that reads nothing, so that counts little. It counts at all because a long message on a
// slow line is no standstill.
std::uint64_t taken_bytes(Connection& connection, const Connection::Holding& holding) {
    const transport::stage::Online* online = connection.channel().online();
    const std::uint64_t sent = online != nullptr ? online->bytes_out : 0;
    const std::uint64_t unacknowledged = connection.session().waiting().unacknowledged_bytes();
    const std::uint64_t written = sent - std::min<std::uint64_t>(sent, holding.unsent);
    const std::uint64_t taken = std::min(written, sent - std::min(sent, unacknowledged));
    return taken + (written - taken) / 64;
}

std::uint64_t received_bytes(Connection& connection, const Connection::Holding& holding) {
    const transport::stage::Online* online = connection.channel().online();
    return (online != nullptr ? online->bytes_in : 0) + holding.input;
}

// What is due from a client that the hub does not read is not that client's fault.
std::uint64_t output_due(Connection& connection, const Connection::Holding& holding) {
    const session::HeldDeliveriesView waiting = connection.session().waiting();
    const std::uint64_t unacknowledged = connection.paused() ? 0 : waiting.unacknowledged_bytes();
    return std::max<std::uint64_t>(holding.unsent, unacknowledged) +
           (unacknowledged != 0 ? waiting.held_bytes() : 0);
}

std::uint64_t input_due(Connection& connection, const Connection::Holding& holding) {
    return connection.paused() ? 0 : holding.packet;
}

}  // namespace

ClientMemory::ClientMemory(Connections& connections, io::Loop& loop, const ShardOptions& options)
    : connections_(connections),
      loop_(loop),
      options_(options),
      share_(std::max<std::size_t>(options.memory_bytes_max, memory::kShareMin)),
      timer_(loop, [this] { tick(); }) {}

// --- counting ------------------------------------------------------------------------------------

void ClientMemory::add(std::uint64_t nonce) {
    marks_.resize(std::max<std::size_t>(marks_.size(), transport::slot_of(nonce) + 1));
    marks_[transport::slot_of(nonce)] = {};
}

void ClientMemory::remove(std::uint64_t nonce) {
    if (marks_[transport::slot_of(nonce)].has_account) {
        close_account(nonce);
    }
}

ClientMemory::Account& ClientMemory::account_of(Connection& connection) {
    Marks& marks = marks_[transport::slot_of(connection.nonce())];
    if (marks.has_account) {
        return accounts_.at(connection.nonce());
    }
    marks.has_account = true;
    if (!timer_.active()) {
        timer_.start(memory::kTickMs);
    }
    const Connection::Holding holding = connection.holding();
    const Account fresh{memory::Progress(taken_bytes(connection, holding)),
                        memory::Progress(received_bytes(connection, holding))};
    return accounts_.emplace(connection.nonce(), fresh).first->second;
}

void ClientMemory::close_account(std::uint64_t nonce) {
    const auto gone = accounts_.extract(nonce);
    own_bytes_ -= gone.mapped().own_bytes;
    asked_bytes_ -= gone.mapped().asked_bytes;
    marks_[transport::slot_of(nonce)].has_account = false;
}

void ClientMemory::charge(Connection& connection) {
    const std::uint64_t made = bodies_.total_copied_bytes();
    const std::uint64_t bytes = made - std::exchange(charged_bytes_, made);
    if (connection.open()) {
        account_of(connection).brought_bytes += bytes;
    }
}

void ClientMemory::measure(Connection& connection) {
    if (!connection.open() || !connection.session().online()) {
        remove(connection.nonce());
        return;
    }
    const Marks marks = marks_[transport::slot_of(connection.nonce())];
    const Connection::Holding holding = connection.holding();
    const session::HeldDeliveriesView waiting = connection.session().waiting();
    const std::size_t output = holding.unsent + waiting.held_bytes();
    const std::size_t input = std::max(holding.input, marks.starves ? 0 : holding.packet);
    if (!marks.has_account && output + input + waiting.deferred_bytes() <= memory::kFreeBytes &&
        !waiting.deferred_messages_to_reread()) {
        return;
    }
    Account& account = account_of(connection);
    const std::size_t own = connection.channel().stream().buffer_bytes() + holding.translated +
                            waiting.unshared_bytes() + input;
    own_bytes_ += own - std::exchange(account.own_bytes, own);
    account.brought_bytes = std::min(account.brought_bytes, output);
    if (!waiting.is_rereading()) {
        asked_bytes_ -= std::exchange(account.asked_bytes, 0);
    }
    if (!try_reread(connection, false) || marks.starves) {
        join_line(connection);
    }
    // It may have proven its pace while it stood in the line.
    if (marks.starves && holding.packet <= memory::bytes_of(marks.input_pace) &&
        reserve_input(connection, holding.packet)) {
        connections_.on_room();
    }
}

void ClientMemory::end_turn() {
    bodies_.end_loop_turn();
    measuring_.swap(noted_);
    for (const std::uint64_t nonce : measuring_) {
        if (Connection* connection = connections_.slots().find(nonce)) {
            marks_[transport::slot_of(nonce)].noted = false;
            measure(*connection);
        }
    }
    measuring_.clear();
    serve_line();
    // A connection keeps the rest of a read when it has to pause.
    io::limit_reads(loop_, bytes() > share_ / 2 ? memory::kFreeBytes : SIZE_MAX);
}

// --- granting ------------------------------------------------------------------------------------

memory::Demand ClientMemory::output_demand(Connection& connection, std::size_t bytes) const {
    const session::HeldDeliveriesView waiting = connection.session().waiting();
    const auto account = accounts_.find(connection.nonce());
    return {bytes, connection.holding().unsent + waiting.held_bytes() + waiting.deferred_bytes(),
            marks_[transport::slot_of(connection.nonce())].output_pace,
            account != accounts_.end() && account->second.output.lags()};
}

memory::Demand ClientMemory::input_demand(Connection& connection, std::size_t bytes) const {
    return {bytes, 0, marks_[transport::slot_of(connection.nonce())].input_pace};
}

bool ClientMemory::grants(const memory::Demand& demand, bool in_turn) {
    const memory::Claim claim = memory::claim_of(demand, !in_turn && !line_.empty());
    if (memory::is_met(claim, demand.bytes, bytes(), share_)) {
        return true;
    }
    if (in_turn || demand.lags || demand.has_bytes != 0) {
        return false;
    }
    crowded_ = true;
    return std::exchange(welcomes_one_, false) &&
           memory::is_met(memory::Claim::kModest, demand.bytes, bytes(), share_);
}

bool ClientMemory::admits_if_short(Connection& connection, const Message& message) {
    const memory::Demand demand =
        output_demand(connection, message.topic.size() + message.body.size());
    const bool is_shared = message.body.size() > session::SharedBodies::kCopiedBodyBytesMax &&
                           bodies_.contains(message.body);
    return demand.has_bytes + (is_shared ? 0 : demand.bytes) <= memory::kFreeBytes ||
           grants(demand, false);
}

bool ClientMemory::reserve_input(Connection& connection, std::size_t bytes) {
    note(connection);
    Account& account = account_of(connection);
    const bool granted = grants(input_demand(connection, bytes), false);
    marks_[transport::slot_of(connection.nonce())].starves = !granted;
    account.own_bytes += granted ? bytes : 0;
    own_bytes_ += granted ? bytes : 0;
    return granted;
}

std::uint32_t ClientMemory::queue_room(Connection& connection, std::uint32_t count) {
    if (count == 0 || bytes() <= share_ / 2) {
        return count;
    }
    const Marks marks = marks_[transport::slot_of(connection.nonce())];
    const std::size_t each = marks.queue_message_bits == 0
                                 ? memory::kSmallBytes
                                 : std::size_t{1} << marks.queue_message_bits;
    memory::Demand demand = output_demand(connection, 0);
    const std::size_t allowed = std::max(memory::bytes_of(demand.pace), memory::kSmallBytes);
    const std::size_t fitting =
        std::clamp<std::size_t>((allowed - std::min(allowed, demand.has_bytes)) / each, 1, count);
    demand.bytes = fitting * each;
    // It asks again by itself, and is in no line.
    return grants(demand, demand.has_bytes == 0) ? static_cast<std::uint32_t>(fitting) : 0;
}

void ClientMemory::note_queue_message(const Connection& connection, std::size_t bytes) {
    marks_[transport::slot_of(connection.nonce())].queue_message_bits =
        static_cast<std::uint8_t>(std::bit_width(bytes | 1U)) & 0x1FU;
}

bool ClientMemory::try_reread(Connection& connection, bool in_turn) {
    const auto wanted = connection.session().waiting().deferred_messages_to_reread();
    if (!wanted) {
        return true;
    }
    memory::Demand demand = output_demand(connection, 0);
    const std::size_t allowed = std::max(memory::bytes_of(demand.pace), memory::kSmallBytes);
    if (connection.holding().unsent > allowed ||
        !core_->available(core_->home(wanted->routing_key))) {
        return true;  // It does not wait for memory.
    }
    const std::size_t portion = bytes() <= share_ / 2 ? kRereadBytesMax : allowed;
    demand.bytes =
        std::clamp(std::min(portion, kRereadBytesMax), wanted->bytes_min, wanted->bytes_max);
    demand.has_bytes = 0;  // All that it holds comes behind these.
    const bool proven = demand.bytes <= memory::bytes_of(demand.pace);
    if (asked_bytes_ >= (proven ? kProvenAskedBytesMax : kAskedBytesMax) ||
        (!proven && !in_turn && account_of(connection).in_line) || !grants(demand, in_turn)) {
        return false;
    }
    account_of(connection).asked_bytes += demand.bytes;
    asked_bytes_ += demand.bytes;
    connections_.step(connection, [&demand](session::Session& session, session::Effects& out) {
        session.waiting().request_reread(demand.bytes, out);
    });
    return true;
}

void ClientMemory::join_line(Connection& connection) {
    if (!std::exchange(account_of(connection).in_line, true)) {
        line_.push_back(connection.nonce());
    }
}

void ClientMemory::serve_line() {
    bool resumes = false;
    while (!line_.empty()) {
        const std::uint64_t nonce = serves_newest_ ? line_.back() : line_.front();
        Connection* connection = connections_.find_open(nonce);
        if (connection != nullptr && starves(*connection)) {
            const std::size_t bytes = connection->holding().packet;
            if (!grants(input_demand(*connection, bytes), true)) {
                break;
            }
            marks_[transport::slot_of(nonce)].starves = false;
            account_of(*connection).own_bytes += bytes;
            own_bytes_ += bytes;
            note(*connection);
            resumes = true;
        }
        if (connection != nullptr && !try_reread(*connection, true)) {
            break;
        }
        if (const auto account = accounts_.find(nonce); account != accounts_.end()) {
            account->second.in_line = false;
        }
        serves_newest_ ? line_.pop_back() : line_.pop_front();
        serves_newest_ = !serves_newest_;
    }
    if (resumes) {
        connections_.on_room();
    }
}

// --- watching ------------------------------------------------------------------------------------

void ClientMemory::tick() {
    std::vector<std::uint64_t> idle;
    for (auto& [nonce, account] : accounts_) {
        Connection* connection = connections_.find_open(nonce);
        if (connection == nullptr) {
            idle.push_back(nonce);
            continue;
        }
        Marks& marks = marks_[transport::slot_of(nonce)];
        const Connection::Holding holding = connection->holding();
        const std::uint64_t due = output_due(*connection, holding);
        marks.output_pace =
            account.output.tick(taken_bytes(*connection, holding), due, marks.output_pace) & 0xFU;
        marks.input_pace = account.input.tick(received_bytes(*connection, holding),
                                              input_due(*connection, holding), marks.input_pace) &
                           0xFU;
        session::HeldDeliveriesView waiting = connection->session().waiting();
        waiting.copy_held_messages();
        if (due + waiting.held_bytes() + holding.input == 0 && !account.in_line) {
            idle.push_back(nonce);
        } else if (!marks.noted) {
            marks.noted = true;
            noted_.push_back(nonce);
        }
    }
    for (const std::uint64_t nonce : idle) {
        close_account(nonce);
    }
    std::erase_if(line_, [this](std::uint64_t nonce) { return !accounts_.contains(nonce); });
    welcomes_one_ = !std::exchange(crowded_, false);
    if (bytes() > share_) {
        close_slow(bytes() - share_ / 8 * 7, 0);
    } else if (bytes() > share_ / 2) {
        close_slow(bytes() - share_ / 2, std::uint64_t{options_.limits.unread_timeout_s} * 1000);
    }
    if (!accounts_.empty()) {
        timer_.start(memory::kTickMs);
    }
}

void ClientMemory::close_slow(std::size_t bytes, std::uint64_t still_ms) {
    const auto is_slow = [still_ms](const memory::Progress& progress) {
        return progress.lags() && progress.still_ms() >= still_ms;
    };
    // What closing it frees for certain, what it holds with shared bodies, and its nonce.
    std::vector<std::tuple<std::size_t, std::size_t, std::uint64_t>> slow;
    for (const auto& [nonce, account] : accounts_) {
        if (is_slow(account.output) || is_slow(account.input)) {
            Connection& connection = *connections_.find_open(nonce);
            const std::size_t frees = account.own_bytes + account.brought_bytes;
            const std::size_t holds = std::max(
                frees, connection.holding().unsent + connection.session().waiting().held_bytes());
            if (holds > memory::kFreeBytes) {
                slow.emplace_back(frees, holds, nonce);
            }
        }
    }
    std::ranges::sort(slow, std::greater());
    std::size_t freed = 0;
    for (const auto& [frees, holds, nonce] : slow) {
        Connection* connection = connections_.find_open(nonce);
        if (connection != nullptr && freed < bytes) {
            freed += holds;
            const bool flush = connection->holding().unsent == 0;
            connections_.step(*connection, [flush](auto& session, auto& out) {
                session.waiting().disconnect_to_free_memory(flush, out);
            });
        }
    }
}

}  // namespace causeway::net
