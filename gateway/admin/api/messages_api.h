// Queues and publishes by HTTP (docs/api.md, "Publish"). Inside this module; the API's
// loop.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/container/flat_hash_map.h>

#include "core/io/http_server.h"
#include "core/io/loop.h"
#include "core/io/timer.h"
#include "core/message/submitter.h"
#include "gateway/admin/access/permit.h"

namespace causeway::api {

class MessagesApi {
public:
    explicit MessagesApi(io::Loop& loop);

    // Before any request; `submitter` must outlive it.
    void attach(Submitter* submitter) { submitter_ = submitter; }
    // The number of requests under way, for the core: with none, nobody waits for a queue.
    [[nodiscard]] const std::shared_ptr<std::atomic<std::size_t>>& waiters() const {
        return waiters_;
    }

    // Effect: answers POST /v1/publish.
    void publish(const io::HttpRequest& request, io::HttpResponder responder,
                 const access::Principal& who);
    // Effect: answers a request for /v1/queues/`path`, "NAME/ACTION".
    void handle(std::string_view path, const io::HttpRequest& request, io::HttpResponder responder);

    // Of the commands it submitted; another's are ignored.
    void on_result(const CommandTag& tag, ResultCode code, std::string_view detail);
    void on_result_lost(const CommandTag& tag, bool sent);
    // The core has room again, or a set no leader any more. Effect: what is held back goes on, or
    // is answered.
    void on_room();
    // Effect: long polls of these queues look again. `queues`: sorted; empty: all.
    void wake(const std::vector<std::string>& queues);

private:
    enum class Kind : std::uint8_t { kSend, kReceive, kAck, kPublish };
    // A request the core has not answered, or a long poll that waits for messages.
    struct Pending {
        Pending(Kind of, io::HttpResponder to, std::string name)
            : kind(of), responder(std::move(to)), queue(std::move(name)) {}
        Kind kind{};
        io::HttpResponder responder;
        std::string queue;
        std::uint32_t max = 1;
        std::uint32_t visibility_timeout_s = 0;
        MonoMs wait_until = 0;  // 0: no long poll
        MonoMs retry_at = 0;    // a leased or delayed message is due then
        bool waiting = false;   // not in the core: waits for a message or a time
        bool woken = false;     // something came while the question was in the core
        std::size_t asked = 0;  // receive: sets asked in this round
        MonoMs due_in = 0;      // receive: a leased or delayed message of some set is; 0: none
        std::size_t asks = 0;   // ack: sets that have not answered
        std::size_t done = 0;
        std::vector<std::string> failed;
    };
    // A message for which the core has no room yet: who sends it waits, as a client's socket does.
    struct Held {
        GroupId set;
        std::string command;
        std::uint64_t ask = 0;
    };
    // A question in the core. A queue has a partition in every set.
    struct Ask {
        std::uint64_t pending = 0;
        GroupId set;
        std::vector<std::string> receipts;  // ack: as they were spelled
    };

    void send(const std::string& queue, const io::HttpRequest& request,
              io::HttpResponder responder);
    void receive(const std::string& queue, const io::HttpRequest& request,
                 io::HttpResponder responder);
    void acknowledge(const std::string& queue, const io::HttpRequest& request,
                     io::HttpResponder responder);

    bool accepts(const std::string& queue, io::HttpResponder& responder);
    std::uint64_t add(Pending pending);
    void conclude(std::uint64_t id, io::HttpResponse response);
    // Returns the number of the question, whose command is in scratch_.
    template <typename Command>
    std::uint64_t prepare(Ask ask, const Command& command);
    template <typename Command>
    void submit(Ask ask, const Command& command);
    // The same for what carries a payload.
    template <typename Command>
    void submit_message(Ask ask, const Command& command);
    void give_up(std::uint64_t ask);
    void submit_receive(std::uint64_t id);
    void ask_next(std::uint64_t id);
    void answer_receive(const Ask& ask, ResultCode code, std::string_view detail);
    void answer_ack(const Ask& ask, ResultCode code, std::string_view detail);
    void on_poll_timer();
    void arm_poll_timer();

    io::Loop& loop_;
    Submitter* submitter_ = nullptr;
    io::Timer poll_timer_;
    absl::flat_hash_map<std::uint64_t, Pending> pending_;  // bounded by the server's connections
    std::shared_ptr<std::atomic<std::size_t>> waiters_ =
        std::make_shared<std::atomic<std::size_t>>(0);
    absl::flat_hash_map<std::uint64_t, Ask> asks_;
    std::deque<Held> held_;  // bounded as pending_, and by the bodies that the server takes
    std::uint64_t next_id_ = 1;
    std::uint64_t next_ask_ = 1;
    std::string scratch_;
};

}  // namespace causeway::api
