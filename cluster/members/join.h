// How a node with a new data directory becomes one of a running cluster: it asks any member, with
// the certificate it will serve by, and is given its number. `causeway cluster join` calls it, and
// `causeway serve` before it opens the node.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "core/base/tagged.h"
#include "core/io/loop.h"

struct ssl_ctx_st;

namespace causeway::node {

struct JoinOptions {
    std::uint32_t level = 0;  // the highest that the program knows
    std::string data_dir;
    std::string cluster;  // its name
    std::string name;     // as the certificate has it
    std::string address;  // ADDRESS:PORT for other nodes
    bool gateway = true;  // roles
    bool core = true;
    std::vector<std::pair<std::string, std::uint16_t>> seeds;  // members, one at least
    std::shared_ptr<ssl_ctx_st> link_server;                   // certs::make_peer_contexts()
    std::shared_ptr<ssl_ctx_st> link_client;
    std::uint64_t random = 1;
    std::uint64_t limit_ms = 15'000;
    // Is told every second why the node is no member yet. May be empty.
    std::function<void(const std::string& why)> waiting;
};

enum class JoinFault : std::uint8_t {
    kDirectory,  // it cannot be used, is a founder's or holds a log
    kNotNow,     // no member has agreed in time
    kNameTaken,  // the cluster knows this name by another data directory
    kRemoved,    // this data directory was a member's that has been removed
};
struct JoinError : Error {
    JoinFault fault = JoinFault::kDirectory;
};

// Effect: runs `loop` until the data directory is that of a member, and returns its id. Asked again
// with the same directory the answer is the same. Stopping the loop ends it like the time limit.
tl::expected<NodeId, JoinError> join(io::Loop& loop, const JoinOptions& options);

enum class DataKind : std::uint8_t {
    kNew,        // no node has run in it or has joined with it
    kOfGateway,  // that of a node that has joined to hold no sets
    kOther,      // or it cannot be read
};
// Effect: makes the directory if it is not there.
[[nodiscard]] DataKind kind_of_data(const std::string& data_dir);

// Effect: the directory is a new one to the cluster; the audit log stays. Only for kNew and
// kOfGateway, which hold no messages. After a crash half-way it can be done again.
Result<> forget_membership(const std::string& data_dir);

}  // namespace causeway::node
