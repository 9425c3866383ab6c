#include "gateway/admin/live/stream_api.h"

#include <functional>

#include "core/message/usage.h"
#include "gateway/admin/live/figures.h"
#include "gateway/http/system.h"

namespace causeway::live {
namespace {

constexpr std::uint64_t kRoundMs = 2'000;
constexpr std::uint64_t kRoundsOfMinute = 60'000 / kRoundMs;
constexpr std::uint64_t kTicketS = 300;
constexpr std::size_t kStreamsMax = 256;
constexpr std::size_t kStreamsOfOneMax = 128;
constexpr std::size_t kStreamsOfAppsMax = 64;
// Messages leave room for what is watched.
constexpr std::size_t kMessagesUnsentBytesMax = io::kStreamUnsentBytesMax / 2;

std::uint64_t rounds_between(const std::string& target, int status) {
    if (status == 403) {
        return kRoundsOfMinute * 10;  // each refusal goes into the audit log
    }
    return target == "/v1/overview/samples" ? kSampleEveryMs / kRoundMs : 1;
}

}  // namespace

bool StreamApi::Stream::send(std::string_view event) {
    quiet = false;
    return responder.write(event);
}

void StreamApi::Stream::tell_of_feed() {
    if (feed.dropped != 0 &&
        send(event_text("dropped", {{"messages", feed.dropped}, {"reason", feed.why_dropped}}))) {
        feed.dropped = 0;
    }
    if (!feed.why_interrupted.empty() &&
        send(event_text("dropped", {{"messages", nullptr}, {"reason", feed.why_interrupted}}))) {
        feed.why_interrupted.clear();
    }
    if (feed.subscribed && send(event_text("subscribed", {{"filters", wishes.filters}}))) {
        feed.subscribed = false;
    }
}

StreamApi::StreamApi(io::Loop& loop, Clock& clock, api::Api& api, Peers& peers)
    : loop_(loop),
      clock_(clock),
      api_(api),
      peers_(peers),
      taps_(api.submitter(), *this, "$live-" + peers.run() + "-", api::Api::kLiveSlot),
      timer_(loop, [this] { round(); }) {}

void StreamApi::handle(api::Call& call) {
    io::HttpResponder& responder = call.responder;
    auto wishes = wishes_of(call.request);
    if (!call.request.body.empty()) {
        responder.respond(api::error(400, "the request for a stream has no body"));
    } else if (!wishes) {
        responder.respond(api::error(400, wishes.error().message));
    } else if (const std::string why = forbidden(*wishes, call.who); !why.empty()) {
        api_.guard().note_forbidden(call.request, call.who, call.peer, why);
        responder.respond(api::error(403, why));
    } else if (!has_room_for(call.who)) {
        responder.respond(api::error(
            503, "too many streams are open at this node: close some, or use another node"));
    } else {
        open({std::move(call.request), std::move(responder), call.peer, std::move(call.who),
              std::move(*wishes)});
    }
}

bool StreamApi::has_room_for(const access::Principal& who) const {
    const bool app = who.role == access::Role::kApp;
    std::size_t own = 0;
    std::size_t of_apps = 0;
    for (const auto& [id, stream] : streams_) {
        own += stream.who.id == who.id ? 1 : 0;
        of_apps += stream.who.role == access::Role::kApp ? 1 : 0;
    }
    return streams_.size() < kStreamsMax &&
           (app ? fair_capacity({of_apps, kStreamsOfAppsMax}, own) != 0 : own < kStreamsOfOneMax);
}

void StreamApi::open(Stream opened) {
    io::HttpResponse head;
    head.content_type = "text/event-stream";
    head.headers = {{"Cache-Control", "no-store"},
                    {"X-Content-Type-Options", "nosniff"},
                    {"X-Accel-Buffering", "no"}};
    opened.responder.begin_stream(std::move(head));
    if (!opened.send(event_text("hello", {{"node", peers_.name()}, {"every_ms", kRoundMs}}))) {
        return;
    }
    const std::uint64_t id = ++last_id_;
    Stream& stream = streams_.emplace(id, std::move(opened)).first->second;
    stream.responder.on_gone([this, id] { close(id); });
    for (const std::string& target : stream.wishes.watches) {
        stream.watches.push_back({target});
    }
    if (!stream.wishes.log.empty()) {
        stream.watches.push_back({stream.wishes.first_log, true});
    }
    if (!timer_.active()) {
        timer_.start(kRoundMs, kRoundMs);
    }
    tell_of_nodes(id, id);
    Due due;
    tend(id, stream, due);
    ask(due);
}

void StreamApi::close(std::uint64_t id) {
    taps_.close(id);
    streams_.erase(id);
    if (streams_.empty()) {
        timer_.stop();
    }
}

void StreamApi::round() {
    if (++round_ % kRoundsOfMinute == 0) {
        tell_of_nodes(0, last_id_);
    }
    Due due;
    for (auto at = streams_.begin(); at != streams_.end();) {
        auto& [id, stream] = *at++;
        const auto who = api_.guard().who_is(stream.request, stream.peer);
        if (!who || who->id != stream.who.id) {
            stream.send(event_text(
                "end", {{"status", 401},
                        {"error", "the sign-in is over, or its token is revoked or expired"}}));
            close(id);
        } else if (stream.responder.gone()) {
            close(id);
        } else {
            tend(id, stream, due);
        }
    }
    ask(due);
}

void StreamApi::tend(std::uint64_t id, Stream& stream, Due& due) {
    if (!stream.wishes.filters.empty() && !std::exchange(stream.feed.tapped, true)) {
        taps_.open(id, stream.wishes.filters, stream.wishes.retained);
    }
    stream.tell_of_feed();
    if (stream.quiet) {
        stream.send(event_text("beat", Json::object()));
    }
    stream.quiet = true;
    for (std::size_t index = 0; index < stream.watches.size(); ++index) {
        if (stream.watches[index].due_round <= round_) {
            due[sharing_key(stream.watches[index].target, stream.who)].emplace_back(id, index);
        }
    }
}

void StreamApi::ask(const Due& due) {
    for (const auto& shared : due) {
        const Askers& askers = shared.second;
        const std::uint64_t question = ++last_question_;
        for (const auto& [id, index] : askers) {
            Watch& watch = streams_.at(id).watches[index];
            watch.question = question;
            watch.due_round = round_ + kRoundsOfMinute;  // if no answer comes
        }
        const Stream& first = streams_.at(askers.front().first);
        const std::string target = first.watches[askers.front().second].target;
        auto responder = io::HttpResponder::local(
            [this, askers, question, target](const io::HttpResponse& response) {
                on_answer(askers, question, target, response);
            });
        api_.serve(get_of(target, first.request), std::move(responder), first.peer);
    }
}

void StreamApi::on_answer(const Askers& askers, std::uint64_t question, const std::string& target,
                          const io::HttpResponse& response) {
    const std::string event = watch_event(target, response);
    const std::size_t hash = std::hash<std::string>()(event);
    const Json page = target.starts_with("/v1/log") ? api::parse_json(response.body) : Json();
    const std::uint64_t rounds = rounds_between(target, response.status);
    for (const auto& [id, index] : askers) {
        const auto found = streams_.find(id);
        if (found == streams_.end() || found->second.watches[index].question != question) {
            continue;
        }
        Stream& stream = found->second;
        Watch& watch = stream.watches[index];
        watch.due_round = (round_ / rounds + 1) * rounds;  // in step with those that came earlier
        if (response.status == 401) {
            continue;  // the token of the first has just expired, which is no news for the others
        }
        if (watch.log && response.status == 200) {
            send_log(stream, watch, page);
        } else if (watch.sent_hash != hash && stream.send(event)) {
            watch.sent_hash = hash;
        }
    }
}

void StreamApi::send_log(Stream& stream, Watch& watch, const Json& page) {
    const std::size_t hash = std::hash<std::string>()(compact_json(member(page, "missing_nodes")));
    const bool news =
        !member(page, "lines").empty() || count_in(page, "lost") != 0 || hash != watch.sent_hash;
    if (!news || stream.send(event_text("log", page))) {
        watch.sent_hash = hash;
        watch.target = stream.wishes.log + "&limit=1000&after=" + text_under(page, "next");
    }
}

void StreamApi::tell_of_nodes(std::uint64_t first, std::uint64_t last) {
    peers_.find([this, first, last](const Peers::Found& found) {
        Json nodes = Json::array();
        for (const auto& [name, url] : found.urls) {
            nodes.push_back({{"name", name}, {"url", url}});
        }
        for (auto at = streams_.lower_bound(first); at != streams_.upper_bound(last); ++at) {
            Stream& stream = at->second;
            Json ticket;
            auto sign_in = api_.guard().sign_in_of(stream.request);
            if (sign_in && !nodes.empty() && stream.who.id != "local") {
                sign_in->issuer = peers_.run();
                sign_in->ticket_ends_s = api::now_s() + kTicketS;
                ticket = access::seal(*sign_in);
            }
            stream.send(event_text("nodes", {{"nodes", nodes}, {"ticket", ticket}}));
        }
    });
}

void StreamApi::on_subscribed(std::uint64_t owner) {
    Stream& stream = streams_.at(owner);
    stream.feed.subscribed = true;
    stream.feed.interrupted = false;
    stream.tell_of_feed();
}

void StreamApi::on_message(std::uint64_t owner, const Message& message, bool retain) {
    Stream& stream = streams_.at(owner);
    Feed& feed = stream.feed;
    if (const MonoMs second = loop_.now_ms() / 1000; second != feed.second) {
        feed.second = second;
        feed.in_second = 0;
    }
    if (++feed.in_second > stream.wishes.messages_per_s_max) {
        ++feed.dropped;
        feed.why_dropped = "more came than the stream's rate allows: narrow the filter";
    } else if (stream.responder.unsent_bytes() > kMessagesUnsentBytesMax) {
        ++feed.dropped;
        feed.why_dropped = "they came faster than the stream was read";
    } else {
        stream.tell_of_feed();
        stream.send(message_event(message, retain, clock_.wall_ms()));
    }
}

void StreamApi::on_interrupted(std::uint64_t owner, std::string_view why) {
    Stream& stream = streams_.at(owner);
    stream.feed.tapped = false;
    stream.feed.subscribed = false;
    if (!std::exchange(stream.feed.interrupted, true)) {
        stream.feed.why_interrupted = why;
        stream.tell_of_feed();
    }
}

}  // namespace causeway::live
