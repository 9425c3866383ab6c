#include "gateway/admin/live/stream_text.h"

#include <algorithm>
#include <utility>

#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include "core/base/digits.h"
#include "core/message/body.h"
#include "core/message/own_topic.h"
#include "core/message/topic.h"
#include "gateway/access/auth/acl.h"
#include "gateway/admin/live/log_page.h"

namespace causeway::live {
namespace {

constexpr std::size_t kWatchesMax = 16;
constexpr std::size_t kFiltersMax = 8;
constexpr std::size_t kFilterLevelsMax = 128;
constexpr std::size_t kWatchedBytesMax = std::size_t{1} << 20;
constexpr std::size_t kPayloadBytesMax = std::size_t{64} << 10;

bool can_be_watched(const std::string& target) {
    return target.starts_with("/v1/") && target.substr(0, target.find('?')) != "/v1/stream" &&
           !target.starts_with("/v1/session") && !target.starts_with("/v1/backups");
}

// Shared subscriptions and queues would take messages away from their consumers.
bool can_be_tapped(const std::string& filter) {
    return valid_topic_filter(filter) && topic_level_count(filter) <= kFilterLevelsMax &&
           (!is_own_topic(filter) || filter.starts_with("$SYS"));
}

Result<Selection> checked(Selection wishes) {
    if (wishes.watches.size() > kWatchesMax ||
        !std::all_of(wishes.watches.begin(), wishes.watches.end(), can_be_watched)) {
        return fail(
            "watch takes up to 16 paths below /v1/, other than stream, session and backups");
    }
    if (wishes.filters.size() > kFiltersMax ||
        !std::all_of(wishes.filters.begin(), wishes.filters.end(), can_be_tapped)) {
        return fail(
            "subscribe takes up to 8 topic filters such as plant/+/up or plant/#, and none of "
            "$share, $queue or $events");
    }
    if (wishes.messages_per_s_max == 0 || wishes.messages_per_s_max > 5'000) {
        return fail("rate must be 1 to 5000 messages a second");
    }
    if (const auto question = log_question(get_of(wishes.first_log)); !question) {
        return tl::unexpected(question.error());
    }
    return wishes;
}

}  // namespace

Result<Selection> wishes_of(const io::HttpRequest& request) {
    Selection wishes;
    wishes.messages_per_s_max = api::number_of(request, "rate", 200).value_or(0);
    std::string node;
    std::string page;
    for (const auto part : absl::StrSplit(request.query, '&', absl::SkipEmpty())) {
        const std::pair<std::string, std::string> split =
            absl::StrSplit(part, absl::MaxSplits('=', 1));
        const auto& [name, value] = split;
        if (name == "watch" || name == "subscribe") {
            (name == "watch" ? wishes.watches : wishes.filters)
                .push_back(io::percent_decode(value, true).value_or(""));
        } else if (name == "retained") {
            wishes.retained = value != "0" && value != "false";
        } else if (name == "log") {
            wishes.log = "/v1/log?level=" + value;
        } else if (name == "log_node") {
            node = "&node=" + value;
        } else if (name == "log_limit" || name == "log_after") {
            absl::StrAppend(&page, "&", name.substr(name.find('_') + 1), "=", value);
        } else if (name != "rate") {
            return fail(name +
                        " is none of watch, subscribe, retained, rate, log, log_node, log_limit "
                        "and log_after");
        }
    }
    if (!wishes.log.empty()) {
        wishes.log += node;
        wishes.first_log = wishes.log + page;
    }
    return checked(std::move(wishes));
}

std::string forbidden(const Selection& wishes, const access::Principal& who) {
    if (!wishes.log.empty() && !access::may(who, {access::Need::kRead, {}})) {
        return "neither the role app nor a caller with a scope may read the log";
    }
    for (const std::string& filter : wishes.filters) {
        const auto covers = [&filter](const std::string& own) {
            return auth::filter_covers(own, filter);
        };
        if (!access::may_see_payloads(who) &&
            std::none_of(who.subscribe.begin(), who.subscribe.end(), covers)) {
            return "subscribing needs an operator with the area publish, or an app whose token "
                   "has a filter in `subscribe` that covers this one";
        }
    }
    return "";
}

std::string sharing_key(const std::string& target, const access::Principal& who) {
    // Queues and their topics have owners and rights of their own.
    const bool personal = who.role == access::Role::kApp || target.starts_with("/v1/queues/") ||
                          target.starts_with("/v1/topics");
    std::string key(access::name(who.role));
    for (const access::Area area : who.areas) {
        key.append(",").append(access::name(area));
    }
    if (!who.scope.empty()) {  // One person may have signed in twice, with other claims.
        key.append(",").append(access::to_json(access::token_like(who), false));
    }
    return absl::StrCat(key, "\n", personal ? who.id : "", "\n", target);
}

io::HttpRequest get_of(const std::string& target, io::HttpRequest from) {
    from.method = "GET";
    from.target = target;
    from.path = target.substr(0, target.find('?'));
    from.query = target.substr(std::min(from.path.size() + 1, target.size()));
    return from;
}

std::string event_text(std::string_view name, const Json& data) {
    return absl::StrCat("event: ", std::string(name), "\ndata: ", compact_json(data), "\n\n");
}

std::string watch_event(const std::string& target, io::HttpResponse response) {
    if (response.content_type != "application/json" || response.body.empty()) {
        response = api::error(406, "only JSON can be watched");
    } else if (response.body.size() > kWatchedBytesMax) {
        response =
            api::error(413, "an answer above 1 MiB cannot be watched: ask for less, or GET it");
    }
    std::erase_if(response.body, [](char c) { return c == '\n' || c == '\r'; });
    return absl::StrCat("event: watch\ndata: {\"path\":", compact_json(target),
                        ",\"status\":", response.status, ",\"body\":", response.body, "}\n\n");
}

std::string message_event(const Message& message, bool retain, std::uint64_t time_ms) {
    const std::string_view whole = parse_body(message.body.view()).payload;
    std::string_view shown = whole.substr(0, kPayloadBytesMax);
    // A text is cut between two characters.
    while (shown.size() < whole.size() && shown.size() + 3 > kPayloadBytesMax &&
           (static_cast<unsigned char>(whole[shown.size()]) & 0xC0U) == 0x80U) {
        shown.remove_suffix(1);
    }
    const bool text = valid_utf8(shown);
    return event_text("message", {{"topic", message.topic.view()},
                                  {"payload", text ? std::string(shown) : to_base64(shown)},
                                  {"encoding", text ? "utf8" : "base64"},
                                  {"bytes", whole.size()},
                                  {"truncated", shown.size() < whole.size()},
                                  {"retain", retain},
                                  {"time_ms", time_ms}});
}

}  // namespace causeway::live
