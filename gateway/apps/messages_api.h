// Publishes by HTTP (docs/reference/client-api.md). Inside this module; its loop.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include <absl/container/flat_hash_map.h>

#include "core/io/http_server.h"
#include "core/message/submitter.h"
#include "core/shadow/topics.h"
#include "core/trace/trace.h"
#include "gateway/http/authorizer.h"

namespace causeway::api {

class Marking;

class MessagesApi {
public:
    static constexpr std::uint32_t kSlot = ~2U;  // in the tags of its commands

    // Effect: `routes` gets its row. All must outlive it.
    MessagesApi(Submitter& submitter, Marking& marking, Authorizer& authorizer, Routes& routes,
                shadow::FeaturesOf features_of);

    // Of the commands it submitted; another's are ignored.
    void on_result(const CommandTag& tag, ResultCode code, std::string_view detail);
    void on_result_lost(const CommandTag& tag, bool sent);
    // The core has room again, or a set no leader any more. Effect: what is held back goes on, or
    // is answered.
    void on_room();

private:
    // A message for which the core has no room yet: who sends it waits, as a client's socket does.
    struct Held {
        std::string topic;
        std::string command;
        std::uint64_t ask = 0;
    };

    void publish(Call& call);
    void submit(const Publish& command, const std::optional<trace::Mark>& mark,
                io::HttpResponder responder);
    void conclude(std::uint64_t ask, io::HttpResponse response, trace::Outcome outcome);
    void give_up(std::uint64_t ask);

    Submitter& submitter_;
    Marking& marking_;
    Authorizer& authorizer_;
    shadow::FeaturesOf features_of_;
    // Bounded by the server's connections.
    absl::flat_hash_map<std::uint64_t, io::HttpResponder> pending_;
    absl::flat_hash_map<std::uint64_t, trace::Mark> traced_;  // of those
    std::deque<Held> held_;  // bounded as pending_, and by the bodies that the server takes
    std::uint64_t next_ask_ = 1;
};

}  // namespace causeway::api
