#include "gateway/admin/tracing/messages_api.h"

#include <algorithm>
#include <utility>

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include "core/base/digits.h"
#include "core/message/topic.h"
#include "gateway/admin/tracing/otlp.h"
#include "gateway/admin/tracing/scoped_story.h"
#include "gateway/admin/tracing/story_text.h"
#include "gateway/http/fast_json.h"
#include "gateway/http/json_body.h"

namespace causeway::tracing {
namespace {

constexpr const char* kQuestionWord = "trace";
constexpr std::size_t kUnderWayMax = 64;
constexpr std::uint64_t kFarFutureMs = std::uint64_t{1} << 52;

struct Reading {
    Question question;
    std::string format;
    bool one = false;  // the path names a message
    std::uint64_t since_ms = 0;
};

bool add_ids(const std::string& list, Filter& filter) {
    const std::vector<std::string> words = absl::StrSplit(list, ',');
    for (const std::string& word : words) {
        const std::string whole =
            word.size() == 32 ? absl::StrCat("00-", word, "-", hex_of(1), "-01") : word;
        if (const auto id = parse_id(word)) {
            filter.messages.push_back(*id);
        } else if (const auto parent = trace::parse_traceparent(absl::AsciiStrToLower(whole))) {
            filter.trace_ids.push_back(trace_id_of(parent->span));
        } else {
            return false;
        }
    }
    return words.size() <= kMessagesOfAnswerMax;
}

Result<Filter> filter_of(const io::HttpRequest& request) {
    Filter filter;
    if (request.path != kMessagesPath) {
        const auto id = parse_id(request.path.substr(kMessagesPath.size() + 1));
        if (!id) {
            return fail("the id of a message has 16 hexadecimal digits");
        }
        filter.messages.push_back(*id);
        return filter;
    }
    const auto value = [&request](const char* name) {
        return request.query_value(name).value_or("");
    };
    filter.trace = parse_id(value("trace")).value_or(0);
    filter.client = trace::cut_text(value("client"));
    filter.topic = value("topic");
    if (filter.trace == 0 && !value("trace").empty()) {
        return fail("trace: must be the 16 hexadecimal digits that `causeway trace list` shows");
    }
    if (!filter.topic.empty() && !valid_topic_filter(filter.topic)) {
        return fail(kTopicForm);
    }
    if (!value("message").empty() && !add_ids(value("message"), filter)) {
        return fail(
            "message: must be a message's id of 16 hexadecimal digits, a W3C trace id of 32, or a "
            "traceparent; up to 200 with commas between them");
    }
    return filter;
}

Result<Reading> reading_of(const io::HttpRequest& request, const TracesApi& traces) {
    const auto filter = filter_of(request);
    if (!filter) {
        return tl::unexpected(filter.error());
    }
    const auto changed = request.query_value("changed");
    const auto after = request.query_value("after");
    const auto cursor = parse_cursor(changed.value_or(after.value_or("")));
    if (!cursor || (changed && after)) {
        return fail("give either after or changed, with the cursor of an earlier answer");
    }
    const std::uint64_t limit = api::number_of(request, "limit", 20).value_or(0);
    if (limit == 0 || limit > kMessagesOfAnswerMax) {
        return fail("limit: must be from 1 to 200");
    }
    const std::string format = request.query_value("format").value_or("json");
    if (format != "json" && format != "jsonl" && format != "otlp") {
        return fail("format: must be json, jsonl or otlp");
    }
    const auto trace = traces.find(filter->trace);
    const auto since_ms =
        api::number_of(request, "gaps_since_ms", trace ? trace->started_ms : kFarFutureMs);
    if (!since_ms) {
        return fail("gaps_since_ms: must be milliseconds since 1970");
    }
    return Reading{{changed ? Ask::kChanged : Ask::kNewest, *filter, *cursor,
                    static_cast<std::uint32_t>(limit)},
                   format,
                   request.path != kMessagesPath,
                   std::min(*since_ms, kFarFutureMs)};
}

void put_page(const Page& page, Ask ask, std::string& out) {
    out += R"({"messages":[)";
    for (const Story& story : page.stories) {
        api::put_comma(out);
        put_story(story, out);
    }
    api::put_utf8(R"(],"changed":)", cursor_text(page.changed), out);
    if (page.more && ask == Ask::kNewest) {
        api::put_utf8(R"(,"next":)", cursor_text(page.next), out);
    }
    absl::StrAppend(&out, R"(,"more":)", page.more ? "true" : "false", R"(,"gaps":)");
    put_gaps(page.gaps, out);
    out += R"(,"missing_nodes":[)";
    for (const Gap& gap : page.gaps) {
        if (gap.why == "silent") {
            api::put_comma(out);
            api::put_text("", gap.node, out);
        }
    }
    out += "]}\n";
}

io::HttpResponse response_of(const Reading& reading, const Page& page) {
    if (reading.one && page.stories.empty()) {
        std::string why = "no node has steps of this message: it was not traced, or is forgotten";
        for (const Gap& gap : page.gaps) {
            why.append("; ").append(gap.text);
        }
        return api::error(404, why);
    }
    io::HttpResponse response;
    if (reading.format == "otlp") {
        Spans spans;
        for (const Story& story : page.stories) {
            for (const Event& event : story.events) {
                spans.add(story, event);
            }
        }
        response.body = spans.body();
    } else if (reading.format == "jsonl" || reading.one) {
        for (const Story& story : page.stories) {
            put_story(story, response.body);
            response.body += "\n";
        }
    } else {
        put_page(page, reading.question.ask, response.body);
    }
    if (reading.format == "jsonl") {
        response.content_type = "application/x-ndjson";
    }
    if (page.more) {
        response.headers.emplace_back("Causeway-Next", cursor_text(page.next));
    }
    return response;
}

void keep_scoped_stories(const access::Principal& who, std::span<const Trace> own, Page& page) {
    for (const Story& whole : std::exchange(page.stories, {})) {
        if (auto story = scoped_story(whole, who, own)) {
            page.stories.push_back(std::move(*story));
        }
    }
}

std::vector<Witness> witnesses_of(const std::vector<api::NodeSays>& all, std::int64_t asked_us) {
    const std::int64_t answered_us = system_instant().wall_us;
    std::vector<Witness> witnesses;
    for (const api::NodeSays& one : all) {
        if (one.text == "{}") {
            continue;  // an older program, beside which nothing is traced
        }
        Witness& witness = witnesses.emplace_back(
            Witness{one.node, one.text ? decode_testimony(*one.text) : std::nullopt});
        if (witness.said) {
            witness.ahead_us = clock_ahead_us(witness.said->now_us, asked_us, answered_us);
        }
    }
    return witnesses;
}

}  // namespace

MessagesApi::MessagesApi(api::Questions& questions, const Ring& ring, const TracesApi& traces)
    : traces_(traces) {
    questions.add(kQuestionWord, [&ring](std::string_view details, api::Questions::Reply reply) {
        const auto question = decode_question(details);
        reply(question ? encode(ring.answer(*question)) : "");
    });
    ask_all_ = [&questions](const Question& question,
                            absl::AnyInvocable<void(std::vector<Witness>)> take) {
        questions.ask_all(kQuestionWord, encode(question),
                          [asked_us = system_instant().wall_us,
                           take = std::move(take)](const std::vector<api::NodeSays>& all) mutable {
                              take(witnesses_of(all, asked_us));
                          });
    };
}

void MessagesApi::handle(api::Call& call) {
    auto reading = reading_of(call.request, traces_);
    if (!reading) {
        call.responder.respond(api::error(400, reading.error().message));
        return;
    }
    if (under_way_ == kUnderWayMax) {
        call.responder.respond(api::error(503, "64 requests for stories are under way; try again"));
        return;
    }
    std::vector<Trace> own;
    if (!call.who.scope.empty()) {
        std::vector<std::uint64_t>& among = reading->question.filter.among_traces;
        among.push_back(0);  // No trace has this id, and an empty list would mean any.
        for (const std::string& id : call.names) {
            if (const auto found = traces_.find(parse_id(id).value_or(0))) {
                among.push_back(own.emplace_back(*found).wanted.id);
            }
        }
    }
    ++under_way_;
    gather(ask_all_, reading->question, static_cast<std::int64_t>(reading->since_ms) * 1000,
           [this, asked = *reading, who = call.who, own,
            responder = std::move(call.responder)](Page page) mutable {
               --under_way_;
               if (!who.scope.empty()) {
                   keep_scoped_stories(who, own, page);
               }
               responder.respond(response_of(asked, page));
           });
}

}  // namespace causeway::tracing
