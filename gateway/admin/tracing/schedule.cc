#include "gateway/admin/tracing/schedule.h"

#include <algorithm>
#include <utility>

#include "core/base/digits.h"
#include "core/message/topic.h"
#include "gateway/admin/tracing/testimony.h"
#include "gateway/http/fast_json.h"

namespace causeway::tracing {
namespace {

std::optional<Trace> parse_trace(const control::Document& document) {
    const auto json = api::view_json(document.text);
    const auto id = parse_id(document.name);
    if (!json || !id) {
        return std::nullopt;
    }
    const auto member = [&json](const char* name) {
        const api::JsonView* found = json->find(name);
        return found == nullptr ? api::JsonView{} : *found;
    };
    Trace trace{{*id, std::string(member("client").text), std::string(member("topic").text),
                 static_cast<std::uint32_t>(member("one_in").number.value_or(0))},
                member("started_ms").number.value_or(0),
                member("ends_ms").number.value_or(0),
                member("running").kind == api::JsonView::Kind::kTrue,
                std::string(member("by").text),
                std::string(member("scope").text),
                std::string(member("device").text)};
    if (trace.wanted.one_in == 0 || trace.ends_ms < trace.started_ms ||
        (!trace.wanted.filter.empty() && !valid_topic_filter(trace.wanted.filter))) {
        return std::nullopt;
    }
    return trace;
}

}  // namespace

std::string trace_json(const Trace& trace) {
    std::string out;
    api::put_utf8(R"({"id":)", hex_of(trace.wanted.id), out);
    api::put_text(R"(,"client":)", trace.wanted.client_id, out);
    api::put_text(R"(,"topic":)", trace.wanted.filter, out);
    api::put_number(R"(,"one_in":)", trace.wanted.one_in, out);
    api::put_number(R"(,"started_ms":)", trace.started_ms, out);
    api::put_number(R"(,"ends_ms":)", trace.ends_ms, out);
    api::put_text(R"(,"by":)", trace.by, out);
    if (!trace.scope.empty()) {
        api::put_text(R"(,"scope":)", trace.scope, out);
        api::put_text(R"(,"device":)", trace.device, out);
    }
    return out + (trace.running ? R"(,"running":true})" : R"(,"running":false})");
}

control::PutDocument put_trace(const Trace& trace, std::uint64_t expected) {
    return {kTraceDocuments, hex_of(trace.wanted.id), expected, trace_json(trace)};
}

void Schedule::update(const control::Documents& documents, MonoMs now, std::uint64_t wall_ms) {
    auto before = std::exchange(by_revision_, {});
    for (auto at = documents.lower_bound({kTraceDocuments, ""});
         at != documents.end() && at->first.first == kTraceDocuments; ++at) {
        const std::uint64_t revision = at->second.revision;
        if (before.contains(revision)) {
            by_revision_.insert(before.extract(revision));
        } else if (const auto trace = parse_trace(at->second)) {
            const MonoMs whole = trace->ends_ms - trace->started_ms;
            // After a start only the wall clock tells what is left. It decides for this node alone.
            const MonoMs left =
                updated_ ? whole
                         : trace->ends_ms - std::clamp(wall_ms, trace->started_ms, trace->ends_ms);
            by_revision_[revision] = trace->running ? Known{*trace, now + left, now + whole}
                                                    : Known{*trace, 0, now + kEndedKeptMs};
        }
    }
    updated_ = true;
}

std::vector<Trace> Schedule::traces(MonoMs now) const {
    std::vector<Trace> all;
    all.reserve(by_revision_.size());
    for (const auto& [revision, known] : by_revision_) {
        all.emplace_back(known.trace).running = now < known.marks_until;
    }
    std::ranges::sort(all, std::greater{}, &Trace::started_ms);
    return all;
}

std::vector<control::Command> Schedule::due(MonoMs now) const {
    std::vector<control::Command> commands;
    std::size_t ended = 0;
    for (auto at = by_revision_.rbegin(); at != by_revision_.rend(); ++at) {
        Trace trace = at->second.trace;
        const bool over = now >= at->second.due_at;
        if (trace.running && over) {
            trace.running = false;
            commands.emplace_back(put_trace(trace, at->first));
        } else if (!trace.running && (++ended > kEndedMax || over)) {
            commands.emplace_back(
                control::DeleteDocument{kTraceDocuments, hex_of(trace.wanted.id), at->first});
        }
    }
    return commands;
}

std::optional<MonoMs> Schedule::next_change(MonoMs now) const {
    std::optional<MonoMs> next;
    for (const auto& [revision, known] : by_revision_) {
        for (const MonoMs at : {known.marks_until, known.due_at}) {
            if (at > now) {
                next = std::min(at, next.value_or(at));
            }
        }
    }
    return next;
}

}  // namespace causeway::tracing
