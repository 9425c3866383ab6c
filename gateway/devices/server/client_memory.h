// Keeps what one gateway loop holds for all its clients within its share of the node's bound:
// output that waits, held deliveries, and input that is not taken yet (memory_rules.h). Without
// memory, a delivery is deferred (gateway/devices/session/waiting.h) and a large packet is not
// read, and the client waits in a line. Closed are only clients that stand still while memory is
// short, and the largest laggards when what cannot wait elsewhere exceeds the share.
//
// A step of a connection only marks it. It is measured once at the end of the turn, and has an
// account only while it holds more than memory::kFreeBytes. Loop thread; loops share nothing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

#include <absl/container/flat_hash_map.h>

#include "core/io/timer.h"
#include "gateway/access/transport/slots.h"
#include "gateway/devices/server/connection.h"
#include "gateway/devices/server/memory_rules.h"
#include "gateway/devices/session/shared_bodies.h"

namespace causeway::net {

class Connections;

class ClientMemory {
public:
    // The references must outlive this object.
    ClientMemory(Connections& connections, io::Loop& loop, const ShardOptions& options);
    // Call once, before the first connection.
    void attach(const Submitter& core) { core_ = &core; }

    [[nodiscard]] session::SharedBodies& bodies() { return bodies_; }
    [[nodiscard]] std::size_t bytes() const { return bodies_.bytes() + own_bytes_ + asked_bytes_; }
    [[nodiscard]] std::size_t share() const { return share_; }
    [[nodiscard]] std::size_t line_size() const { return line_.size(); }

    // Call both once for each connection.
    void add(std::uint64_t nonce);
    void remove(std::uint64_t nonce);
    // Call whenever what the connection holds may have changed.
    void note(Connection& connection) {
        Marks& marks = marks_[transport::slot_of(connection.nonce())];
        if (!marks.noted) {
            marks.noted = true;
            noted_.push_back(connection.nonce());
        }
        if (bodies_.total_copied_bytes() != charged_bytes_) {
            charge(connection);
        }
    }
    // Effect: measures the connections that were noted, and gives free memory to those that wait.
    // Call it before the commands of the turn are flushed.
    void end_turn();

    // Whether the message may wait in memory for this client.
    [[nodiscard]] bool admits(Connection& connection, const Message& message) {
        return bytes() + message.body.size() <= share_ / 2 || admits_if_short(connection, message);
    }
    // Effect: reserves memory for a packet of `bytes`. False: the connection starves() until
    // there is some, and Connections::on_room() is called then.
    [[nodiscard]] bool reserve_input(Connection& connection, std::size_t bytes);
    [[nodiscard]] bool starves(const Connection& connection) const {
        return marks_[transport::slot_of(connection.nonce())].starves;
    }
    // For how many of `count` messages of queues the client gets memory, judged by its last one.
    [[nodiscard]] std::uint32_t queue_room(Connection& connection, std::uint32_t count);
    void note_queue_message(const Connection& connection, std::size_t bytes);

private:
    // Of every connection, by its slot.
    struct Marks {
        memory::Pace output_pace : 4 = 0;
        memory::Pace input_pace : 4 = 0;
        std::uint8_t queue_message_bits : 5 = 0;  // the width of the last one's size; 0: none came
        bool noted : 1 = false;
        bool has_account : 1 = false;
        bool starves : 1 = false;
    };
    struct Account {
        memory::Progress output;
        memory::Progress input;
        std::size_t own_bytes = 0;
        std::size_t asked_bytes = 0;    // reserved for the answer to a Reread
        std::size_t brought_bytes = 0;  // of SharedBodies, which it was the first to need
        bool in_line = false;
    };

    Account& account_of(Connection& connection);
    void close_account(std::uint64_t nonce);
    void charge(Connection& connection);
    // Effect: brings its account up to date, and asks for what it has deferred.
    void measure(Connection& connection);
    bool admits_if_short(Connection& connection, const Message& message);
    [[nodiscard]] memory::Demand output_demand(Connection& connection, std::size_t bytes) const;
    [[nodiscard]] memory::Demand input_demand(Connection& connection, std::size_t bytes) const;
    // `in_turn`: the line is served, and this is its client.
    bool grants(const memory::Demand& demand, bool in_turn);
    // False: it has deferred deliveries that could be sent, and there is no memory for them.
    bool try_reread(Connection& connection, bool in_turn);
    void join_line(Connection& connection);
    void serve_line();
    void tick();
    // Effect: closes clients until `bytes` are free. `still_ms`: only those that have stood still
    // for so long; 0: any that lags.
    void close_slow(std::size_t bytes, std::uint64_t still_ms);

    Connections& connections_;
    io::Loop& loop_;
    const ShardOptions& options_;
    const Submitter* core_ = nullptr;
    std::size_t share_;
    session::SharedBodies bodies_;
    std::uint64_t charged_bytes_ = 0;  // of SharedBodies::made_bytes()
    std::size_t own_bytes_ = 0;        // These two are sums over the accounts.
    std::size_t asked_bytes_ = 0;
    std::vector<Marks> marks_;
    std::vector<std::uint64_t> noted_;
    std::vector<std::uint64_t> measuring_;  // noted_, while it is worked off
    absl::flat_hash_map<std::uint64_t, Account> accounts_;
    // It is served from both ends in turn. The old do not starve, and the new need not wait for a
    // whole crowd.
    std::deque<std::uint64_t> line_;
    bool serves_newest_ = false;
    bool crowded_ = false;       // In this tick a client with nothing against it was refused.
    bool welcomes_one_ = false;  // None was in the last tick, so the next has a modest claim.
    io::Timer timer_;
};

}  // namespace causeway::net
