#include "gateway/program/cli/watch/top_text.h"

#include <algorithm>
#include <cstdint>
#include <iomanip>
#include <iterator>
#include <map>
#include <sstream>
#include <utility>

#include "core/base/one_line.h"
#include "gateway/program/cli/shared/display.h"
#include "gateway/program/cli/shared/table.h"

namespace causeway::root {
namespace {

class TopPage {
public:
    using Json = nlohmann::json;

    explicit TopPage(std::size_t columns) : columns_(columns) {}

    void health(const Json& overview, std::size_t reasons_max, const Terminal& terminal) {
        const std::string status = display::cell(overview.at("health"), "status");
        const Colour bad = status == "down" ? Colour::kRed : Colour::kYellow;
        lines_.push_back("Health     " +
                         terminal.paint(status, status == "ok" ? Colour::kGreen : bad) + ", says " +
                         display::cell(overview, "node") + " at " +
                         display::cell(overview, "time_ms"));
        const Json& reasons = overview.at("health").at("reasons");
        for (std::size_t i = 0; i < std::min(reasons.size(), reasons_max); ++i) {
            sentence(reasons[i].get<std::string>());
        }
        if (reasons.size() > reasons_max) {
            sentence(std::to_string(reasons.size() - reasons_max) + " more, which --once shows");
        }
        if (!overview.at("missing_nodes").empty()) {
            sentence("the figures lack " + display::cell(overview, "missing_nodes"));
        }
    }

    // The first `always` names are shown, and the others unless they are 0.
    void figures(const std::string& title, const Json& values, std::size_t always,
                 std::vector<std::string> names) {
        std::vector<std::string> parts;
        for (std::size_t i = 0; i < names.size(); ++i) {
            std::string part = figure(values, "/" + names[i]);
            if (i < always || (part != "0" && part != "-")) {
                std::replace(names[i].begin(), names[i].end(), '_', ' ');
                parts.push_back(part.append(" ").append(names[i]).append(","));
            }
        }
        parts.back().pop_back();
        wrap(title, parts);
    }

    void nodes(const Json& overview) {
        display::Rows rows{
            {"NODE", "STATE", "CLIENTS", "IN/S", "OUT/S", "FSYNC MS", "LEADS", "UP", "VERSION"}};
        for (const Json& node : overview.at("nodes")) {
            const char* state = node.value("draining", false) ? "draining" : "up";
            state = node.value("disk_low", false) ? "disk low" : state;
            names_[node.at("id")] = display::cell(node, "name");
            rows.push_back({display::cell(node, "name"),
                            node.value("alive", false) ? state : "away",
                            figure(node, "/connections"), figure(node, "/rates/received"),
                            figure(node, "/rates/delivered"), figure(node, "/fsync/mean_ms"),
                            figure(node, "/leads"), display::cell(node, "uptime_s"),
                            display::cell(node, "version")});
        }
        table(rows);
    }

    // After nodes().
    void sets(const Json& overview) {
        display::Rows rows{{"SET", "LEADER", "REPLICAS", "LAG", "TERM", "COMMITTED"}};
        for (const Json& set : overview.at("sets")) {
            std::uint64_t lag = 0;
            int alive = 0;
            for (const Json& replica : set.at("replicas")) {
                lag = std::max(lag, replica.value("lag", std::uint64_t{0}));
                alive += replica.value("alive", false) ? 1 : 0;
            }
            const bool led = set.at("leader") != 0;
            const char* note = set.contains("mirror_of") ? " (mirror)" : "";
            rows.push_back({set.at("set") == 0 ? "control" : figure(set, "/set") + note,
                            led ? names_[set.at("leader")] : "none",
                            (led ? std::to_string(alive) : "?")
                                .append(" of ")
                                .append(std::to_string(set.at("replicas").size())),
                            led ? std::to_string(lag) : "-", figure(set, "/term"),
                            figure(set, "/commit_index")});
        }
        table(rows);
    }

    std::vector<std::string> take() { return std::move(lines_); }

private:
    static constexpr std::size_t kTitleColumns = 10;

    static std::string figure(const Json& object, const std::string& pointer) {
        const Json::json_pointer at(pointer);
        if (!object.contains(at) || !object.at(at).is_number()) {
            return "-";
        }
        const double value = object.at(at).get<double>();
        const bool small = object.at(at).is_number_float() && value > 0 && value < 10;
        std::ostringstream text;
        text << std::fixed << std::setprecision(small ? 2 : 0) << value;
        return text.str();
    }

    void sentence(const std::string& text) {
        std::istringstream words(one_line(text));
        wrap("         !",
             {std::istream_iterator<std::string>(words), std::istream_iterator<std::string>()});
    }

    void wrap(const std::string& title, const std::vector<std::string>& parts) {
        lines_.emplace_back(title).resize(kTitleColumns, ' ');
        for (const std::string& part : parts) {
            if (lines_.back().size() > kTitleColumns &&
                lines_.back().size() + part.size() >= columns_) {
                lines_.emplace_back(kTitleColumns, ' ');
            }
            lines_.back().append(" ").append(part);
        }
    }

    // A screen has few lines, so a row is not wrapped.
    void table(display::Rows rows) {
        while (rows.front().size() > 2 && table_text(rows, 0).find('\n') >= columns_) {
            for (auto& row : rows) {
                row.pop_back();
            }
        }
        std::istringstream text("\n" + table_text(std::move(rows), 0));
        for (std::string line; std::getline(text, line);) {
            lines_.push_back(line);
        }
    }

    std::size_t columns_;
    std::vector<std::string> lines_;
    std::map<Json, std::string> names_;  // of the nodes, by id
};

}  // namespace

std::vector<std::string> top_lines(const nlohmann::json& overview, std::size_t columns,
                                   std::size_t reasons_max, const Terminal& terminal) {
    TopPage page(columns);
    page.health(overview, reasons_max, terminal);
    page.figures("Per second", overview.at("rates"), 5,
                 {"received", "delivered", "refused", "dropped", "connects"});
    page.figures("Now", overview.at("totals"), 4,
                 {"connections", "sessions", "subscriptions", "retained"});
    const nlohmann::json& balance = overview.at("balance");
    page.figures("Publishes", balance.at("publishes"), 2,
                 {"received", "accepted", "qos0_passed", "under_way", "refused", "repeated",
                  "unanswered_at_close"});
    page.figures("Inboxes", balance.at("inboxes"), 3,
                 {"made", "acknowledged", "pending", "expired", "evicted", "handed_over",
                  "session_ended", "moved", "unaccounted"});
    page.figures("Queues", balance.at("queues"), 3,
                 {"made", "acknowledged", "pending", "expired", "evicted", "dead_lettered", "moved",
                  "unaccounted"});
    page.figures("Sinks", balance.at("sinks"), 3,
                 {"made", "delivered", "pending", "evicted", "dead_lettered", "unaccounted"});
    if (balance.contains("streams") && balance.at("streams").at("made") != 0) {
        page.figures("Streams", balance.at("streams"), 2,
                     {"made", "retained", "pending", "expired", "compacted", "deleted", "dropped",
                      "moved", "unaccounted"});
    }
    if (balance.contains("ways") && balance.at("ways").at("made") != 0) {
        page.figures("Ways", balance.at("ways"), 3,
                     {"made", "acknowledged", "pending", "evicted", "unaccounted"});
    }
    if (balance.contains("lost") && balance.at("lost").at("total") != 0) {
        page.figures("Lost", balance.at("lost"), 1, {"total"});
    }
    page.nodes(overview);
    page.sets(overview);
    return page.take();
}

}  // namespace causeway::root
