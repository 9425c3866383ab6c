#include "core/state/table/steps.h"

#include <algorithm>
#include <string>

#include <absl/strings/str_cat.h>

namespace causeway::state::steps {

void trace_no_subscribers(const Context& context, std::string_view body) {
    const auto mark = trace::mark_in(body);
    if (!mark) {
        return;
    }
    auto& all = context.out->steps.all();
    const auto applied = std::find_if(all.rbegin(), all.rend(), [&](const trace::Step& step) {
        return step.mark == *mark && step.kind == Kind::kApplied;
    });
    if (applied != all.rend()) {
        applied->outcome = Outcome::kSkipped;
        applied->detail = "nobody has subscribed";
    }
}

void trace_forwarded(const Context& context, std::string_view body, GroupId to) {
    if (is_marked(body)) {
        trace_step(context, body, Kind::kForwarded, {{}, std::to_string(to.value())});
    }
}

void trace_arrived(const Context& context, std::string_view body, GroupId from) {
    if (is_marked(body)) {
        trace_step(context, body, Kind::kApplied, {}, absl::StrCat("from set ", from.value()));
    }
}

void trace_evicted_from_peer_channel(const Context& context, std::string_view item, GroupId to) {
    if (PeerItem read; decode(item, read) && is_marked(read.body)) {
        trace_dropped(context, read.body, {},
                      absl::StrCat("the way to set ", to.value(), " is full"));
    }
}

void trace_removed_from_inbox(const Context& context, const Items& items,
                              std::string_view client_id, const Item& item, std::string_view why) {
    std::string record;
    if (ItemMessage message; is_traced(item) && items.message_of(item, record, message)) {
        trace_dropped(context, message.body, subscriber_copy(client_id), why);
    }
}

void trace_removed_from_inbox(const Context& context, const Items& items, const Session& session,
                              std::uint64_t item_number, std::string_view why) {
    std::string record;
    if (Item item; items.get(session.id, item_number, record, item)) {
        trace_removed_from_inbox(context, items, session.client_id, item, why);
    }
}

void trace_given_up(const Context& context, std::string_view body, trace::Copy copy,
                    std::string_view to, std::string_view why) {
    if (is_marked(body)) {
        std::string detail(to.empty() ? "there is no dead-letter queue" : trace::kToTheQueue);
        detail.append(to).append(": ").append(why);
        trace_step(context, body, to.empty() ? Kind::kDropped : Kind::kDeadLettered, copy, detail);
    }
}

}  // namespace causeway::state::steps
