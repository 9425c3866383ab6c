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
    using Serve = std::function<void(campus::Request, campus::Answered)>;
    CampusLink(const DataDirectory& data, Serve serve) : data_(data), serve_(std::move(serve)) {}
    ~CampusLink() override;
    CampusLink(const CampusLink&) = delete;
    CampusLink& operator=(const CampusLink&) = delete;

    // Effect: listens, dials, and starts the thread.
    Result<> open();
    // Any thread may call this and set_contexts(). `answered` is called on the link's thread.
    void call(const campus::Request& request, campus::Answered answered);
    void set_contexts(std::shared_ptr<ssl_ctx_st> server, std::shared_ptr<ssl_ctx_st> client,
                      bool again);

private:
    struct Call {
        std::string body;
        bool bulk = false;
        campus::Answered answered;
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

    void send(Call call);
    void on_tick();
    void fail_calls_to(NodeId peer, const std::string& why);

    const DataDirectory& data_;
    const CampusOptions& options_ = data_.options().campus;
    Serve serve_;
    io::Loop loop_;
    std::unique_ptr<link::Links> links_;
    io::Timer timer_{loop_, [this] { on_tick(); }};  // runs while calls are pending
    CopyPace pace_;
    std::deque<Call> throttled_;
    std::map<std::uint64_t, Call> in_flight_;
    std::uint64_t next_id_ = 1;
    std::size_t peer_ = 0;       // the index of the current address in CampusOptions::peers
    MonoMs waiting_since_ = 0;   // when the current wait for any answer began
    MonoMs log_refusal_at_ = 0;  // when the next refusal may be logged
    std::thread thread_;
};

}  // namespace causeway::node
