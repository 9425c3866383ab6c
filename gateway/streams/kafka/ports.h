// What the broker needs from its driver (gateway/streams/listener). The loop's thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <tl/expected.hpp>

#include "core/base/bytes.h"
#include "core/base/tagged.h"
#include "core/base/time.h"
#include "core/kafka/messages.h"

namespace causeway::broker {

enum class Right : std::uint8_t {
    kRead,        // read a stream
    kWrite,       // write to a stream, or create it
    kAdminister,  // alter or delete a stream, or delete its records
    kUseGroup,
};

// The nodes as the clients of one listener see them.
class Cluster {
public:
    virtual ~Cluster() = default;
    [[nodiscard]] virtual std::string id() const = 0;
    // The broker that these clients have reached.
    [[nodiscard]] virtual std::int32_t self() const = 0;
    // The live brokers, self() among them.
    [[nodiscard]] virtual std::vector<kafka::Node> brokers() const = 0;
    // The id of the one of brokers() that is nearest to the set. All nodes should name the same.
    [[nodiscard]] virtual std::int32_t hint(GroupId set) const = 0;
    // Whether a rule file declares the stream, so that clients may neither alter nor delete it.
    [[nodiscard]] virtual bool declared(std::string_view stream) const = 0;
};

enum class Ending : std::uint8_t {
    kLeft,       // the client sends no more, and what it sent is done
    kMalformed,  // also an unknown API or version
    kTooLarge,
    kLoginRefused,  // also a request before the login
    kUnanswerable,  // an outcome is unknown, or a Produce without acks was refused
    kTooSlow,       // the client held memory that others waited for
};

// One client's socket and login. No call may destroy the Connection.
class Peer {
public:
    virtual ~Peer() = default;

    virtual void write(SharedBytes bytes) = 0;
    // What was written and is not yet taken by the socket.
    [[nodiscard]] virtual std::size_t unsent_bytes() const = 0;
    virtual void set_reading(bool reading) = 0;
    // Effect: ends the connection, after sending what was written unless `ending` is kTooSlow. No
    // other call follows. `why` is one line for the log.
    virtual void close(Ending ending, std::string_view why) = 0;

    // The error is one line for the client, which is then closed.
    virtual tl::expected<void, std::string> log_in(std::string_view user,
                                                   std::string_view password) = 0;
    // Whether the client has the right. Asked anew for every request.
    [[nodiscard]] virtual bool may(Right right, std::string_view name) const = 0;
    // For the audit log: the client changes a stream or a group by this API. False: the log has not
    // taken it.
    virtual bool on_administered(std::string_view api, std::string_view name) = 0;
    // Whose the client is (core/message/usage.h); empty: nobody's.
    [[nodiscard]] virtual const std::string& owner() const = 0;
    // Effect: charges records against the rates of the owner's quota. Returns how long the owner
    // must wait before it produces more.
    virtual MonoMs pay(std::uint64_t records, std::uint64_t bytes) = 0;
    // The client's address without port.
    [[nodiscard]] virtual const std::string& host() const = 0;
};

}  // namespace causeway::broker
