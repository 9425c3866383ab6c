// Publishes by HTTP (docs/api.md, "Publish"). Inside this module; the API's loop.
#pragma once

#include <cstdint>
#include <deque>
#include <string>

#include <absl/container/flat_hash_map.h>

#include "core/io/http_server.h"
#include "core/message/submitter.h"
#include "core/message/trace.h"
#include "gateway/admin/access/permit.h"

namespace causeway::api {

class Marking;

class MessagesApi {
public:
    // Before any request; both must outlive it.
    void attach(Submitter* submitter, Marking* marking) {
        submitter_ = submitter;
        marking_ = marking;
    }

    // Effect: answers POST /v1/publish.
    void publish(const io::HttpRequest& request, io::HttpResponder responder,
                 const access::Principal& who);

    // Of the commands it submitted; another's are ignored.
    void on_result(const CommandTag& tag, ResultCode code);
    void on_result_lost(const CommandTag& tag, bool sent);
    // The core has room again, or a set no leader any more. Effect: what is held back goes on, or
    // is answered.
    void on_room();

private:
    // A message for which the core has no room yet: who sends it waits, as a client's socket does.
    struct Held {
        GroupId set;
        std::string command;
        std::uint64_t ask = 0;
    };

    void conclude(std::uint64_t ask, io::HttpResponse response, trace::Outcome outcome);
    void give_up(std::uint64_t ask);

    Submitter* submitter_ = nullptr;
    Marking* marking_ = nullptr;
    // Bounded by the server's connections.
    absl::flat_hash_map<std::uint64_t, io::HttpResponder> pending_;
    absl::flat_hash_map<std::uint64_t, trace::Mark> traced_;  // of those
    std::deque<Held> held_;  // bounded as pending_, and by the bodies that the server takes
    std::uint64_t next_ask_ = 1;
};

}  // namespace causeway::api
