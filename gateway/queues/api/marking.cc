#include "gateway/queues/api/marking.h"

#include <forward_list>
#include <utility>
#include <vector>

#include "core/crypto/crypto.h"
#include "core/queue/sends.h"

namespace causeway::api {
namespace {

std::string body_with(const std::optional<trace::Mark>& mark, std::string_view properties,
                      std::string_view payload) {
    std::string body;
    if (mark) {
        trace::append_mark(*mark, body);
    }
    append_body(properties, payload, body);
    return body;
}

trace::Outcome traced_outcome(mq::Fault fault) {
    if (fault == mq::Fault::kUnknown) {
        return trace::Outcome::kSkipped;
    }
    return fault == mq::Fault::kNone ? trace::Outcome::kOk : trace::Outcome::kFailed;
}

}  // namespace

trace::Context trace_context_of(const io::HttpRequest& request) {
    const auto parent = request.header(trace::kParentName);
    return parent ? trace::checked_context(*parent, request.header(trace::kStateName).value_or(""))
                  : trace::Context{};
}

Marking::Marking(io::Loop& loop, trace::Recorder* recorder)
    : loop_(loop),
      recorder_(recorder),
      marker_(recorder, ByteReader(crypto::random_bytes(8)).u64()) {}

std::optional<trace::Mark> Marking::admit(const trace::Newcomer& message, bool permitted) {
    const auto mark = marker_.mark(message, loop_.now_ms(), steps_);
    if (mark && permitted) {
        steps_.add(*mark, trace::StepKind::kPermission);
    } else if (mark) {
        steps_.add(*mark, trace::StepKind::kPermission, {},
                   "the token's topics do not allow this one", trace::Outcome::kFailed);
    }
    steps_.give_to(recorder_);
    return mark;
}

// Subscribers would see properties, so of the context only the mark goes on.
std::string Marking::body_of(const io::HttpRequest& request, std::string_view topic,
                             std::string_view properties, std::string_view payload,
                             bool permitted) {
    const std::string_view parent = request.header(trace::kParentName).value_or("");
    return body_with(admit({{}, topic, parent, "HTTP", payload.size()}, permitted), properties,
                     payload);
}

void Marking::answered(const std::optional<trace::Mark>& mark, std::string_view detail,
                       trace::Outcome outcome) {
    if (mark) {
        steps_.add(*mark, trace::StepKind::kAnswered, {}, detail, outcome);
        steps_.give_to(recorder_);
    }
}

std::string Marking::new_body(std::string_view topic, const mq::Message& message,
                              const trace::Context& of_request) {
    trace::Context own;
    if (!message.attributes.empty()) {
        own = trace::checked_context(mq::attribute_of(message.attributes, trace::kParentName),
                                     mq::attribute_of(message.attributes, trace::kStateName));
    }
    const trace::Context& context = own.parent.empty() ? of_request : own;
    const std::string_view payload = causeway::parse_body(message.body).payload;
    const auto mark = admit({{}, topic, context.parent, "HTTP", payload.size()}, true);
    if (!mark && (context.parent.empty() || !marker_.selection().follow_traceparent)) {
        return {};
    }
    std::string carried;
    trace::append_carried(context, carried);
    return body_with(mark, carried, payload);
}

std::uint64_t Marking::call(queues::Calls& calls, GroupId set, mq::Command command,
                            const trace::Context& context, queues::Calls::Done done) {
    const std::string_view prefix =
        std::holds_alternative<mq::FanOut>(command.action) ? "$topic/" : "$queue/";
    std::forward_list<std::string> bodies;
    std::vector<std::pair<std::size_t, trace::Mark>> marks;
    std::string topic;
    mq::for_each_sent(command, [&](std::string_view name, mq::Message& message, std::size_t place) {
        if (!marker_.looks(!context.parent.empty() || !message.attributes.empty())) {
            return;
        }
        if (std::string body = new_body(topic.assign(prefix).append(name), message, context);
            !body.empty()) {
            message.body = bodies.emplace_front(std::move(body));
        }
        if (const auto mark = trace::mark_in(message.body)) {
            marks.emplace_back(place, *mark);
        }
    });
    if (marks.empty()) {
        return calls.call(set, command, std::move(done));
    }
    return calls.call(
        set, command,
        [this, marks = std::move(marks), done = std::move(done)](const mq::Answer& answer) mutable {
            for (const auto& [place, mark] : marks) {
                const mq::Fault fault = mq::outcome_at(answer, place).fault;
                answered(mark, mq::why_not_sent(fault), traced_outcome(fault));
            }
            done(answer);
        });
}

}  // namespace causeway::api
