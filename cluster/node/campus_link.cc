#include "cluster/node/campus_link.h"

#include <utility>
#include <vector>

#include "cluster/node/on_loop.h"
#include "cluster/wire/codec.h"
#include "core/io/thread_name.h"
#include "core/streaming/compression.h"

namespace causeway::node {
namespace {

// A node of the other campus that has answered nothing for this time counts as unreachable.
constexpr MonoMs kCampusSilenceMs = 10'000;

std::string compress_body(std::string_view bytes) {
    std::string body;
    ByteWriter(body).varint(bytes.size());
    return body.append(streaming::compressed(streaming::Compression::kZstd, bytes));
}

Result<std::string> decompress_body(std::string_view body) {
    ByteReader in(body);
    const std::size_t size = std::min<std::uint64_t>(in.varint(), wire::kFrameBytesMax);
    auto bytes = streaming::inflated(streaming::Compression::kZstd, in.rest(), size);
    return bytes ? Result<std::string>(std::move(*bytes)) : fail("a message is damaged");
}

}  // namespace

CampusLink::~CampusLink() {
    if (thread_.joinable()) {
        loop_.stop();
        thread_.join();
    }
}

// The campuses connect like joining nodes: they may make calls, but send no other frames.
Result<> CampusLink::listen_and_dial() {
    constexpr MonoMs kIdleMs = 600'000;
    link::LinkOptions options;
    options.name = options_.name;
    options.node_uuid = data_directory_.identity().id;
    options.boot = data_directory_.identity().boot;
    options.host = options_.host;
    options.port = options_.port;
    options.server = options_.server;
    options.client = options_.client;
    options.seed = data_directory_.options().random;
    options.accepted_max = 2 * control::kCoreNodesMax;
    options.times.handshake_ms = options.times.silence_ms = kCampusSilenceMs;
    options.times.caller_silence_ms = kIdleMs;
    auto links = link::Links::open(loop_, options, *this);
    if (!links) {
        return fail("campus.bind: " + links.error().message);
    }
    links_ = std::move(*links);
    std::vector<link::PeerAddress> peers;
    peers.reserve(options_.peers.size());
    for (const auto& [host, port] : options_.peers) {
        peers.push_back({NodeId(peers.size() + 1), "", host, port});
    }
    links_->set_peers(std::move(peers));
    thread_ = std::thread([this] {
        io::name_thread("campus");
        loop_.run();
        links_.reset();
    });
    return {};
}

void CampusLink::set_tls_contexts(std::shared_ptr<ssl_ctx_st> server,
                                  std::shared_ptr<ssl_ctx_st> client, bool trust_changed) {
    loop_.post([this, server = std::move(server), client = std::move(client), trust_changed] {
        links_->set_contexts(server, client, trust_changed);
    });
}

void CampusLink::call(const campus::Request& request, campus::AnswerCallback answered) {
    loop_.post([this, call = Call{encode(request), request.is_bandwidth_limited(),
                                  std::move(answered)}]() mutable {
        if (call.is_bandwidth_limited) {
            throttled_calls_.push_back(std::move(call));
        } else {
            send_call(std::move(call));
        }
        pending_calls_timer_.start(0, kTickMs);
    });
}

void CampusLink::send_call(Call call) {
    const std::size_t peers = options_.peers.size();
    for (std::size_t tries = 0; tries < peers && !links_->is_open(NodeId(current_peer_index_ + 1));
         ++tries) {
        current_peer_index_ = (current_peer_index_ + 1) % peers;
    }
    call.to = NodeId(current_peer_index_ + 1);
    std::string frame;
    append(
        wire::Call{next_call_id_, std::string(campus::kCampusRpcMethod), compress_body(call.body)},
        frame);
    if (!links_->send(call.to, frame)) {
        const link::Status status = links_->status();
        const std::string why =
            status.peers.empty() ? "" : status.peers[current_peer_index_].last_error;
        call.answered(fail("no address of campus.peers can be reached" +
                           (why.empty() ? "" : " (" + why + ")")));
        return;
    }
    awaiting_answer_since_ = calls_in_flight_.empty() ? loop_.now_ms() : awaiting_answer_since_;
    calls_in_flight_.emplace(next_call_id_++, std::move(call));
}

void CampusLink::send_and_expire_calls() {
    const MonoMs now = loop_.now_ms();
    bandwidth_limit_.refill_credit(now, options_.bytes_per_s);
    for (; !throttled_calls_.empty() && bandwidth_limit_.allowed_bytes() != 0;
         throttled_calls_.pop_front()) {
        send_call(std::move(throttled_calls_.front()));
    }
    if (!calls_in_flight_.empty() && now >= awaiting_answer_since_ + kCampusSilenceMs) {
        fail_calls_to(calls_in_flight_.begin()->second.to,
                      "nothing has come over the link for 10 s");
        current_peer_index_ = (current_peer_index_ + 1) % options_.peers.size();
    }
    if (calls_in_flight_.empty() && throttled_calls_.empty()) {
        pending_calls_timer_.stop();
    }
}

void CampusLink::fail_calls_to(NodeId peer, const std::string& why) {
    for (auto at = calls_in_flight_.begin(); at != calls_in_flight_.end();) {
        if (at->second.to == peer) {
            at->second.answered(fail(why));
            at = calls_in_flight_.erase(at);
        } else {
            ++at;
        }
    }
}

void CampusLink::on_disconnected(NodeId peer) { fail_calls_to(peer, "the link was reset"); }

void CampusLink::on_reply(NodeId /*from*/, wire::Reply reply) {
    awaiting_answer_since_ = loop_.now_ms();
    bandwidth_limit_.spend_bytes(reply.body.size());
    auto call = calls_in_flight_.extract(reply.id);
    if (!call) {
        return;
    }
    // After an error try the next address, since this node may be cut off from its own campus.
    if (!reply.ok && call.mapped().to == NodeId(current_peer_index_ + 1)) {
        current_peer_index_ = (current_peer_index_ + 1) % options_.peers.size();
    }
    call.mapped().answered(reply.ok ? decompress_body(reply.body) : fail(std::move(reply.body)));
}

void CampusLink::on_call(link::ConnectionId connection, const link::Remote& /*from*/,
                         wire::Call call) {
    auto request = campus::decode_answer<campus::Request>(decompress_body(call.body));
    if (call.method != campus::kCampusRpcMethod || !request ||
        !request->is_allowed_from_other_campus()) {
        links_->reply(connection, {call.id, false, "this is the port for another campus"});
        return;
    }
    request->forwarded = false;
    handle_request_(
        std::move(*request),
        once_on_loop(loop_, [this, connection, id = call.id](const Result<std::string>& answer) {
            links_->reply(connection, {id, answer.has_value(),
                                       answer ? compress_body(*answer) : answer.error().message});
        }));
}

void CampusLink::on_refused(std::string_view line) {
    constexpr MonoMs kLogIntervalMs = 60'000;
    if (loop_.now_ms() >= next_refusal_log_at_) {
        next_refusal_log_at_ = loop_.now_ms() + kLogIntervalMs;
        data_directory_.log_line("link to the other campus: " + std::string(line));
    }
}

}  // namespace causeway::node
