// The link to the other campus: calls and their answers over mutual TLS, compressed, and kept to a
// limit of bandwidth. It has a thread of its own, so none of that delays a loop that serves.
//
// Every core node listens, and dials every address that it was given. Calls go to one of them for
// as long as that answers.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <thread>

#include "cluster/campus/messages.h"
#include "cluster/link/links.h"
#include "cluster/node/data_directory.h"
#include "cluster/sets/copy_pace.h"
#include "core/io/timer.h"

namespace causeway::node {

class CampusLink final : link::LinkEvents {
public:
    // `serve` is called on the link's thread. Any thread may answer.
    using RequestHandler = std::function<void(campus::Request, campus::AnswerCallback)>;
    CampusLink(const DataDirectory& data, RequestHandler serve)
        : data_directory_(data), handle_request_(std::move(serve)) {}
    ~CampusLink() override;
    CampusLink(const CampusLink&) = delete;
    CampusLink& operator=(const CampusLink&) = delete;

    Result<> listen_and_dial();
    // Any thread may call this and set_tls_contexts(). `answered` is called on the link's thread.
    void call(const campus::Request& request, campus::AnswerCallback answered);
    void set_tls_contexts(std::shared_ptr<ssl_ctx_st> server, std::shared_ptr<ssl_ctx_st> client,
                          bool trust_changed);

private:
    struct Call {
        std::string body;
        bool is_bandwidth_limited = false;
        campus::AnswerCallback answered;
        NodeId to{};
    };

    void on_connected(const link::Remote& /*peer*/) override {}
    void on_disconnected(NodeId peer) override;
    void on_peer_up(const link::Remote& /*peer*/) override {}
    void on_peer_down(NodeId /*peer*/) override {}
    void on_frame(NodeId /*from*/, std::uint8_t /*type*/, SharedBytes /*body*/) override {}
    void on_call(link::ConnectionId connection, const link::Remote& from, wire::Call call) override;
    void on_reply(NodeId from, wire::Reply reply) override;
    void on_refused(std::string_view line) override;

    void send_call(Call call);
    void send_and_expire_calls();
    void fail_calls_to(NodeId peer, const std::string& why);

    const DataDirectory& data_directory_;
    const CampusOptions& options_ = data_directory_.options().campus;
    RequestHandler handle_request_;
    io::Loop loop_;
    std::unique_ptr<link::Links> links_;
    io::Timer pending_calls_timer_{loop_, [this] { send_and_expire_calls(); }};
    CopyRateLimiter bandwidth_limit_;
    std::deque<Call> throttled_calls_;
    std::map<std::uint64_t, Call> calls_in_flight_;
    std::uint64_t next_call_id_ = 1;
    std::size_t current_peer_index_ = 0;  // It indexes CampusOptions::peers.
    MonoMs awaiting_answer_since_ = 0;
    MonoMs next_refusal_log_at_ = 0;
    std::thread thread_;
};

}  // namespace causeway::node
