// Why a client is connected or not and what it was denied, in one sentence with the remedy. Pure.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "gateway/access/auth/registry.h"
#include "gateway/admin/sessions/events.h"

namespace causeway::sessions {

struct SessionFacts {
    bool known = false;  // its set has answered
    bool exists = false;
    bool connected = false;
    std::uint64_t inbox_messages = 0;
    std::string user{};  // the key of the user that it belongs to; empty: of nobody
};

struct Evidence {
    struct Live {
        std::string node;
        std::string address;
        std::uint64_t since_ms = 0;
        std::uint64_t denied_publishes = 0;
        std::uint64_t refused_publishes = 0;
        std::string client_id{};
        std::string device{};    // its key; empty: the client is no device
        std::string protocol{};  // as protocol_in_words() gives it
    };

    [[nodiscard]] bool is_connected() const { return live || !under_other_ids.empty(); }

    std::string client_id;
    std::uint64_t now_ms = 0;
    std::optional<Live> live;
    std::vector<Live> under_other_ids;  // of the device whose key is `client_id`; only the first
    Events events;                      // as story_of() gives them
    SessionFacts session;
    std::shared_ptr<const auth::Catalogue> catalogue;  // null: not known
    auth::DeviceLookup device;                         // of device_in_question()
    std::vector<std::string> missing_nodes;
    bool has_stored_events = false;  // a set has answered with the device's history, even if empty
    std::uint64_t forgotten_ms = 0;  // events up to then may have been pushed out
    std::string youngest_node;       // the node that started last
    std::uint64_t started_ms = 0;    // when youngest_node started
};

struct Explanation {
    std::string cause;
    std::string sentence;
    // The newest denial, unless the client has connected or been refused since.
    std::optional<history::Event> denial{};
};

// The key of the device of a known product that the client id or its last event names, or
// else the user of its session; else empty.
[[nodiscard]] std::string device_in_question(const Evidence& evidence);
// The key of the device that the client has logged in as, or whose own id it has; else empty. A
// name that a refused client has only claimed does not count.
[[nodiscard]] std::string device_behind(const Evidence& evidence);
[[nodiscard]] Explanation explain(const Evidence& evidence);

}  // namespace causeway::sessions
