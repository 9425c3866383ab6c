#include "gateway/admin/live/log_page.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/base/digits.h"

namespace causeway::live {

Result<Json> log_question(const io::HttpRequest& request) {
    const std::string level = request.query_value("level").value_or("debug");
    const auto* known =
        std::find(kLogLevels.begin(), kLogLevels.end(), level == "warn" ? "warning" : level);
    if (known == kLogLevels.end()) {
        return fail("the log's level must be debug, info, warning or error");
    }
    const auto limit = api::number_of(request, "limit", 100);
    if (!limit || *limit > 1000) {
        return fail("the log's limit must be a number of lines, at most 1000");
    }
    Json question{{"level", known - kLogLevels.begin()},
                  {"limit", *limit},
                  {"node", request.query_value("node").value_or("")}};
    if (const std::string after = request.query_value("after").value_or(""); !after.empty()) {
        question["after"] = api::parse_json(from_base64url(after).value_or(""));
        if (!question["after"].is_object()) {
            return fail("after must be the `next` of an earlier answer");
        }
    }
    return question;
}

Json log_part(const Json& question, const LogRing& ring, const std::string& node,
              const std::string& run) {
    const std::string only = text_under(question, "node");
    const bool goes_on = question.contains("after");
    const std::uint64_t from = count_in(member(member(question, "after"), node), run);
    auto lines = only.empty() || only == node ? ring.after(from) : std::vector<LogRing::Line>{};
    Json part{{"run", run},
              {"last", lines.empty() ? from : lines.back().number},
              {"lost", goes_on && !lines.empty() ? lines.front().number - from - 1 : 0}};
    std::erase_if(lines, [level = count_in(question, "level")](const LogRing::Line& line) {
        return line.level < level;
    });
    const std::size_t count = std::min<std::size_t>(count_in(question, "limit"), lines.size());
    if (goes_on && count < lines.size()) {
        part["last"] = lines[count].number - 1;
    }
    const std::size_t first = goes_on ? 0 : lines.size() - count;
    for (std::size_t i = first; i < first + count; ++i) {
        part["lines"].push_back({{"number", lines[i].number},
                                 {"time_ms", lines[i].time_ms},
                                 {"level", kLogLevels.at(lines[i].level)},
                                 {"text", lines[i].text}});
    }
    return part;
}

io::HttpResponse log_page(const Json& question, Answers answers) {
    if (const std::string only = text_under(question, "node"); !only.empty()) {
        std::erase_if(answers.missing, [&only](const std::string& node) { return node != only; });
        if (answers.missing.empty() && !answers.by_node.contains(only)) {
            return api::error(404, "no such node; `causeway cluster status` lists them");
        }
    }
    Json next = question.value("after", Json::object());
    std::multimap<std::uint64_t, std::pair<std::string, const Json*>> by_time;
    std::uint64_t lost = 0;
    for (const auto& [node, part] : answers.by_node.items()) {
        if (const std::uint64_t last = count_in(part, "last"); last != 0) {
            next[node] = {{text_under(part, "run"), last}};
        }
        lost += count_in(part, "lost");
        std::uint64_t time_ms = 0;  // a node's lines keep their order when its clock goes back
        for (const Json& line : member(part, "lines")) {
            time_ms = std::max(time_ms, count_in(line, "time_ms"));
            by_time.emplace(time_ms, std::pair(node, &line));
        }
    }
    while (by_time.size() > count_in(question, "limit")) {
        if (question.contains("after")) {
            const auto [node, line] = by_time.extract(std::prev(by_time.end())).mapped();
            next[node].front() = count_in(*line, "number") - 1;
        } else {
            by_time.erase(by_time.begin());
        }
    }
    Json lines = Json::array();
    for (const auto& timed : by_time) {
        const auto& [node, line] = timed.second;
        lines.push_back({{"time_ms", count_in(*line, "time_ms")},
                         {"node", node},
                         {"level", text_under(*line, "level")},
                         {"text", text_under(*line, "text")}});
    }
    return api::ok({{"lines", lines},
                    {"next", to_base64url(compact_json(next))},
                    {"lost", lost},
                    {"missing_nodes", answers.missing}});
}

}  // namespace causeway::live
