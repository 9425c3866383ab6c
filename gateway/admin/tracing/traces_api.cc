#include "gateway/admin/tracing/traces_api.h"

#include <algorithm>
#include <utility>

#include "core/crypto/crypto.h"
#include "core/message/topic.h"
#include "gateway/http/json_body.h"

namespace causeway::tracing {
namespace {

constexpr std::size_t kNamedBytesMax = 4096;
constexpr std::uint64_t kForOfScopeSMax = 3600;
constexpr MonoMs kProposeAgainMs = 5000;

tl::expected<Trace, io::HttpResponse> trace_asked_for(const api::Call& call,
                                                      std::uint64_t wall_ms) {
    const auto refuse = [](std::string_view why) { return tl::unexpected(api::error(400, why)); };
    api::JsonBody read(call);
    api::JsonFields& body = read.fields();
    if (body.failed()) {
        return refuse(body.problem());
    }
    Trace trace;
    for (const auto& [key, text] :
         {std::pair("client", &trace.wanted.client_id), std::pair("topic", &trace.wanted.filter)}) {
        *text = body.text(key, kNamedBytesMax);
        if (body.failed()) {
            return refuse(std::string(key).append(": must be a text of at most 4096 bytes"));
        }
    }
    const std::string& filter = trace.wanted.filter;
    if (!filter.empty() && (!valid_topic_filter(filter) || is_shared_filter(filter))) {
        return refuse(kTopicForm);
    }
    trace.wanted.one_in = body.number("one_in", 1, 1'000'000'000).value_or(1);
    if (body.failed()) {
        return refuse("one_in: must be a whole number from 1 to 1000000000");
    }
    const std::uint64_t for_s = body.wide("for_s", 1, 604'800).value_or(600);
    if (body.failed()) {
        return refuse("for_s: must be from 1 to 604800 seconds, which is a week");
    }
    if (!call.who.scope.empty() && for_s > kForOfScopeSMax) {
        return refuse("for_s: a caller with a scope can trace for at most an hour");
    }
    if (filter.empty() && trace.wanted.client_id.empty() && !body.names("one_in")) {
        return refuse("say which messages to trace: name a client, a topic or one_in");
    }
    const std::string random = crypto::random_bytes(sizeof trace.wanted.id);
    trace.wanted.id = std::max<std::uint64_t>(ByteReader(random).u64(), 1);
    trace.started_ms = wall_ms;
    trace.ends_ms = wall_ms + for_s * 1000;
    return trace;
}

// Why no further trace can run; empty: it can. `running` has the scope of each that does.
std::string_view lack_of_room(const std::string& scope, const std::vector<std::string>& running) {
    const auto of_scopes =
        std::ranges::count_if(running, [](const std::string& one) { return !one.empty(); });
    const bool is_full = running.size() >= kRunningMax;
    if (scope.empty()) {
        return is_full ? "16 traces are running; stop one first" : "";
    }
    if (std::cmp_greater_equal(std::ranges::count(running, scope), kRunningOfScopeMax)) {
        return "2 traces of your scope are running; stop one first";
    }
    return is_full || std::cmp_greater_equal(of_scopes, kRunningOfScopesMax)
               ? "the hub has no room for another trace now; try again later"
               : "";
}

api::Json json_of(const Trace& trace) { return api::parse_json(trace_json(trace)); }

}  // namespace

TracesApi::TracesApi(io::Loop& loop, node::Node& node, Ring& ring, const Options& options)
    : loop_(loop),
      node_(node),
      ring_(ring),
      standing_{{}, options.sample_one_in, options.follow_traceparent, options.messages_per_s_max},
      timer_(loop, [this] { refresh(); }) {
    node.watch_documents(loop, [this](const node::Node::SharedDocuments& documents) {
        schedule_.update(*documents, loop_.now_ms(), node_.clock().wall_ms());
        refresh();
    });
    refresh();
}

void TracesApi::refresh() {
    const MonoMs now = loop_.now_ms();
    trace::Selection selection = standing_;
    for (Trace& trace : schedule_.traces(now)) {
        if (trace.running) {
            selection.wanted.push_back(std::move(trace.wanted));
        }
    }
    ring_.select(std::move(selection));
    std::optional<MonoMs> next = schedule_.next_change(now);
    if (const auto due = schedule_.due(now); !due.empty()) {
        if (now >= propose_at_) {
            propose_at_ = now + kProposeAgainMs;
            for (const control::Command& command : due) {
                node_.propose(loop_, command, [](const node::Answer&) {});
            }
        }
        next = std::min(next.value_or(propose_at_), propose_at_);
    }
    if (next) {
        timer_.start(*next - now);
    }
}

std::optional<Trace> TracesApi::find(std::uint64_t id) const {
    for (const Trace& trace : schedule_.traces(loop_.now_ms())) {
        if (trace.wanted.id == id) {
            return trace;
        }
    }
    return std::nullopt;
}

void TracesApi::begin(api::Call& call) {
    auto asked = trace_asked_for(call, node_.clock().wall_ms());
    if (!asked) {
        return call.responder.respond(asked.error());
    }
    asked->by = call.who.id;
    asked->scope = call.who.scope.text();
    asked->device = call.names.empty() ? "" : call.names.front();
    std::vector<std::string> scopes = starting_;
    for (const Trace& trace : schedule_.traces(loop_.now_ms())) {
        if (trace.running) {
            scopes.push_back(trace.scope);
        }
    }
    if (const std::string_view why = lack_of_room(asked->scope, scopes); !why.empty()) {
        return call.responder.respond(api::error(409, why));
    }
    starting_.push_back(asked->scope);
    put(*asked, std::move(call.responder));
}

void TracesApi::show_or_stop(api::Call& call) {
    auto found = find(parse_id(call.names[0]).value_or(0));
    if (!found) {
        call.responder.respond(api::error(404, "no such trace; `causeway trace list` shows them"));
    } else if (call.request.method == "GET") {
        call.responder.respond(api::ok(json_of(*found)));
    } else {
        found->running = false;
        found->ends_ms = std::clamp(node_.clock().wall_ms(), found->started_ms, found->ends_ms);
        put(*found, std::move(call.responder));
    }
}

void TracesApi::list(io::HttpResponder responder) const {
    api::Json traces = api::Json::array();
    for (const Trace& trace : schedule_.traces(loop_.now_ms())) {
        traces.push_back(json_of(trace));
    }
    const trace::Selection selection = ring_.selection();
    responder.respond(api::ok({{"traces", traces},
                               {"sample_one_in", selection.one_in},
                               {"follow_traceparent", selection.follow_traceparent}}));
}

void TracesApi::put(const Trace& trace, io::HttpResponder responder) {
    node_.propose(
        loop_, put_trace(trace, control::kAnyDocument),
        [this, trace, responder = std::move(responder)](const node::Answer& done) mutable {
            if (trace.running) {
                starting_.erase(std::ranges::find(starting_, trace.scope));
            }
            io::HttpResponse answer = api::ok(json_of(trace), trace.running ? 201 : 200);
            if (done.outcome.code == control::Code::kTooMany) {
                answer = api::error(507, "the control group is full; delete some tokens or bans");
            } else if (!done.ok) {
                answer = api::error(
                    503, (done.known ? "" : "whether it was done is not known: ") + done.message);
            }
            answer.notes.emplace_back("trace", trace_json(trace));
            responder.respond(std::move(answer));
        });
}

}  // namespace causeway::tracing
