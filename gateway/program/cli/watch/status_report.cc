#include "gateway/program/cli/watch/status_report.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <set>
#include <utility>
#include <vector>

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include "gateway/program/cli/shared/display.h"
#include "gateway/program/cli/shared/table.h"

namespace causeway::root {
namespace {

using Json = nlohmann::json;
using StatusLines = std::vector<std::string>;

constexpr std::size_t kStatusLinesMax = 7;  // under one title
constexpr std::size_t kStatusQueuesMax = 3;

// Returns null for a member that is missing, also if `object` is none. Null iterates as empty.
const Json& status_part(const Json& object, const char* name) {
    static const Json none;
    return object.contains(name) ? object.at(name) : none;
}

std::uint64_t status_count(const Json& object, const char* name) {
    const Json& value = status_part(object, name);
    return value.is_number_integer() ? value.get<std::uint64_t>() : 0;
}

Json status_item(const Json& list, const char* key, const Json& value) {
    const auto found = std::find_if(list.begin(), list.end(), [&](const Json& item) {
        return status_part(item, key) == value;
    });
    return found == list.end() ? Json::object() : *found;
}

// Fills `problems` and `notes`. What an alarm already says is not repeated.
void add_status_problems(const Json& answers, Json& report) {
    const Json alarms = report.at("alarms");
    const auto add = [&](const char* list, const std::string& text, const std::string& alarm) {
        if (status_item(alarms, "id", alarm).empty() &&
            status_item(alarms, "cause", text).empty()) {
            report[list].push_back(text);
        }
    };
    for (const Json& reason : answers.at(kStatusMainPath).at("health").at("reasons")) {
        add("problems", reason.get<std::string>(), "");
    }
    for (const Json& problem : status_part(status_part(answers, "/healthz"), "problems")) {
        // Standing by is the normal state of a second campus.
        const auto text = problem.get<std::string>();
        add(text.starts_with("campus: the other") ? "notes" : "problems", text, "");
    }
    for (const Json& queue : report.at("queues")) {
        const std::string name = display::cell(queue, "name");
        if (const std::uint64_t count = status_count(queue, "messages");
            count != 0 && name.starts_with("parked.")) {
            add("problems",
                absl::StrCat(name, " holds ", display::counted(count, "parked message"),
                             "; `causeway queue peek ", name, "` shows why"),
                "parked/" + name);
        }
    }
    for (const Json& sink : report.at("sinks")) {
        const std::string id = display::cell(sink, "id");
        if (const std::string state = display::cell(sink, "state");
            state != "ok" && state != "paused") {
            add("problems",
                absl::StrCat("the sink ", id,
                             state == "failing" ? " is failing" : " is not configured",
                             "; `causeway sink list` shows why"),
                "sink_failing/" + id);
        }
    }
    for (const char* path : kStatusOtherPaths) {
        const Json& answer = status_part(answers, path);
        if (answer.is_string()) {
            add("problems", absl::StrCat(path, " cannot be read: ", answer.get<std::string>()), "");
        }
    }
    if (const Json& queues = status_part(answers, "/v1/queues");
        !status_part(queues, "missing_sets").empty() ||
        !status_part(queues, "stale_sets").empty()) {
        add("notes", "some sets have no leader that answers, so the counts may be old or too low",
            "");
    }
    for (const Json& line : status_part(status_part(answers, "/v1/cluster"), "under_way")) {
        add("notes", line.get<std::string>(), "");
    }
}

// Collects names by what is said about them, so that many sets or gateways need few lines.
class StatusGroups {
public:
    void add(const std::string& name, const std::string& said) {
        const auto found = std::find_if(groups_.begin(), groups_.end(),
                                        [&](const auto& group) { return group.first == said; });
        (found == groups_.end() ? groups_.emplace_back(said, StatusLines()) : *found)
            .second.push_back(name);
    }
    [[nodiscard]] StatusLines lines() const {
        StatusLines all;
        for (auto [said, names] : groups_) {
            if (const std::size_t count = names.size(); count > kStatusLinesMax + 1) {
                names.resize(kStatusLinesMax);
                names.push_back(absl::StrCat("and ", count - kStatusLinesMax, " more"));
            }
            all.push_back(absl::StrCat(absl::StrJoin(names, ", "), ": ", said));
        }
        return all;
    }

private:
    std::vector<std::pair<std::string, StatusLines>> groups_;
};

StatusLines status_of_nodes(const Json& report) {
    StatusLines lines;
    for (const Json& node : report.at("nodes")) {
        std::string line = display::cell(node, "name");
        if (status_part(node, "alive") != true) {
            lines.insert(lines.begin(), line + ": does not answer");
            continue;
        }
        absl::StrAppend(&line, ": version ", display::cell(node, "version"), ", up ",
                        display::cell(node, "uptime_s"),
                        status_part(node, "draining") == true ? ", draining" : "");
        if (const std::uint64_t total = status_count(node, "disk_total_bytes"); total != 0) {
            absl::StrAppend(&line, ", disk ",
                            display::size_text(status_count(node, "disk_free_bytes")), " free of ",
                            display::size_text(total));
        }
        lines.push_back(line);
    }
    return lines;
}

StatusLines status_of_sets(const Json& report) {
    StatusGroups groups;
    for (const Json& set : report.at("sets")) {
        const Json& replicas = set.at("replicas");
        const auto alive = std::count_if(replicas.begin(), replicas.end(), [](const Json& replica) {
            return status_part(replica, "alive") == true;
        });
        const Json leader = status_item(report.at("nodes"), "id", set.at("leader"));
        groups.add(set.at("set") == 0 ? "control" : display::cell(set, "set"),
                   leader.empty()
                       ? "no leader"
                       : absl::StrCat("led by ", display::cell(leader, "name"), ", ", alive, " of ",
                                      display::counted(replicas.size(), "replica")));
    }
    return groups.lines();
}

std::string listener_url(const Json& listener) {
    const std::string type = display::cell(listener, "type");
    const std::string host = display::cell(listener, "host");
    const std::string scheme = type.starts_with("ws") ? type
                                                      : display::cell(listener, "protocol") +
                                                            (type.ends_with("tls") ? "s" : "");
    return absl::StrCat(scheme, "://",
                        host.find(':') == std::string::npos ? host : "[" + host + "]", ":",
                        display::cell(listener, "port"));
}

StatusLines status_of_listeners(const Json& report) {
    StatusGroups groups;
    for (const Json& node : report.at("nodes")) {
        for (const Json& listener : status_part(node, "listeners")) {
            StatusLines logins = listener.value("auth", StatusLines());
            if (listener.value("anonymous", false)) {
                logins.emplace_back("anonymous");
            }
            StatusLines parts{
                logins.empty() ? "" : absl::StrJoin(logins, " or "),
                listener.value("client_certificate", "") == "required"
                    ? "needs a client certificate"
                    : "",
                listener.value("proxy_protocol", false) ? "only through its load balancer" : ""};
            if (const std::string product = listener.value("product", ""); !product.empty()) {
                parts.push_back("product " + product);
            }
            std::erase(parts, "");
            groups.add(listener_url(listener), absl::StrJoin(parts, ", "));
        }
    }
    return groups.lines();
}

// Returns a command that publishes to the first listener that suits mosquitto_pub, or nothing.
std::string line_to_try(const Json& node) {
    for (const Json& listener : status_part(node, "listeners")) {
        const std::string type = display::cell(listener, "type");
        const auto logins = listener.value("auth", std::set<std::string>());
        const bool anonymous = listener.value("anonymous", false);
        const bool password = !anonymous && logins.contains("password");
        const bool certificate = listener.value("client_certificate", "") == "required" ||
                                 (!anonymous && !password && logins.contains("x509"));
        if (listener.value("protocol", "") == "mqtt" && (type == "tcp" || type == "tls") &&
            !listener.value("proxy_protocol", false) && (anonymous || password || certificate)) {
            const char* login = listener.value("product", "").empty()
                                    ? " -i PRODUCT/NAME -u PRODUCT/NAME -P PASSWORD"
                                    : " -u NAME -P PASSWORD";
            return absl::StrCat("mosquitto_pub -h ", display::cell(listener, "host"), " -p ",
                                display::cell(listener, "port"),
                                type == "tls" ? " --cafile ca.crt" : "",
                                certificate ? " --cert NAME.crt --key NAME.key" : "",
                                password ? login : "", " -q 1 -t TOPIC -m hello");
        }
    }
    return "";
}

// Counts the queues or sinks, and names those with the largest `backlog`.
std::string status_of_backlogs(const Json& list, const char* name, const char* backlog) {
    std::vector<Json> behind;
    std::copy_if(list.begin(), list.end(), std::back_inserter(behind), [&](const Json& one) {
        return status_count(one, backlog) != 0 || status_part(one, "state") == "paused";
    });
    std::stable_sort(behind.begin(), behind.end(), [&](const Json& one, const Json& other) {
        return status_count(one, backlog) > status_count(other, backlog);
    });
    std::string text = list.empty() ? "none" : std::to_string(list.size());
    for (std::size_t i = 0; i < std::min(behind.size(), kStatusQueuesMax); ++i) {
        absl::StrAppend(&text, i == 0 ? "; waiting: " : ", ", status_count(behind[i], backlog),
                        " in ", display::cell(behind[i], name),
                        status_part(behind[i], "state") == "paused" ? " (paused)" : "");
    }
    return text + (behind.size() > kStatusQueuesMax ? ", and more" : "");
}

StatusLines status_of_upgrade(const Json& upgrade) {
    if (upgrade.is_null()) {
        return {};
    }
    StatusLines lines = upgrade.value("waits_for", StatusLines());
    lines.insert(lines.begin(), absl::StrCat("is not finished",
                                             upgrade.at("stage") == "ready"
                                                 ? "; `causeway cluster upgrade finish` finishes it"
                                                 : ""));
    return lines;
}

}  // namespace

Json status_report(const Json& answers) {
    const Json& overview = answers.at(kStatusMainPath);
    const auto list = [&](const char* path, const char* name) {
        const Json& items = status_part(status_part(answers, path), name);
        return items.is_array() ? items : Json::array();
    };
    Json report{{"problems", Json::array()},
                {"notes", Json::array()},
                {"alarms", list("/v1/alarms", "alarms")},
                {"queues", list("/v1/queues", "queues")},
                {"sinks", list("/v1/sinks", "sinks")},
                {"upgrade", status_part(status_part(answers, "/v1/cluster"), "upgrade")}};
    for (const char* name : {"cluster", "node", "level", "nodes", "sets", "totals", "rates"}) {
        report[name] = overview.at(name);
    }
    for (const char* path : {"/v1/cluster/resources", "/v1/listeners"}) {
        const Json more = list(path, "nodes");
        for (Json& node : report["nodes"]) {
            node.update(status_item(more, "name", node.at("name")));
        }
    }
    const Json& rules = status_part(answers, "/v1/rules");
    report["rules"] = {{"version", status_count(rules, "active")},
                       {"count", status_part(status_part(rules, "evaluated"), "rules").size()}};
    add_status_problems(answers, report);
    report["ok"] = report["problems"].empty() &&
                   std::ranges::all_of(report["alarms"],
                                       [](const Json& alarm) { return alarm.contains("silence"); });
    return report;
}

std::string status_text(const Json& report, std::size_t columns) {
    display::Rows rows;
    const auto add = [&](const char* title, const StatusLines& lines) {
        for (std::size_t i = 0; i < std::min(lines.size(), kStatusLinesMax); ++i) {
            rows.push_back({i == 0 ? title : "", lines[i]});
        }
        if (lines.size() > kStatusLinesMax) {
            rows.push_back({"", absl::StrCat("and ", lines.size() - kStatusLinesMax,
                                             " more, which --json shows")});
        }
    };
    const Json& totals = report.at("totals");
    const std::uint64_t rule_count = status_count(report.at("rules"), "count");
    const std::uint64_t version = status_count(report.at("rules"), "version");
    const std::string cluster_name = display::cell(report, "cluster");
    add("Cluster", {absl::StrCat(cluster_name == "-" ? "" : cluster_name + ", ", "format level ",
                                 display::cell(report, "level"), ", as ",
                                 display::cell(report, "node"), " sees it")});
    add("Nodes", status_of_nodes(report));
    add("Sets", status_of_sets(report));
    add("Connect", status_of_listeners(report));
    add("Clients", {absl::StrCat(status_count(totals, "connections"), " connected, ",
                                 display::counted(status_count(totals, "sessions"), "session"))});
    add("Rules", {rule_count == 0 ? "none"
                  : version == 0  ? absl::StrCat(rule_count, ", from the node's own files")
                                  : absl::StrCat(rule_count, ", version ", version)});
    add("Queues", {status_of_backlogs(report.at("queues"), "name", "messages")});
    add("Sinks", {status_of_backlogs(report.at("sinks"), "id", "backlog")});
    add("Upgrade", status_of_upgrade(report.at("upgrade")));
    add("Notes", report.at("notes").get<StatusLines>());
    // The line about a lost majority has the remedy, so it must not be cut off.
    StatusLines problems = report.at("problems").get<StatusLines>();
    std::stable_partition(problems.begin(), problems.end(),
                          [](const std::string& line) { return line.starts_with("a majority"); });
    add("Problems", problems);
    StatusLines alarms;
    for (const Json& alarm : report.at("alarms")) {
        alarms.push_back(absl::StrCat(
            display::cell(alarm, "id"), " (", display::cell(alarm, "severity"),
            alarm.contains("silence") ? ", silenced" : "",
            alarm.contains("clearing") ? ", clearing): " : "): ", display::cell(alarm, "cause"),
            " ", display::cell(alarm, "remedy")));
    }
    add("Alarms", alarms.empty() ? StatusLines{"none"} : alarms);
    // The command stands outside of the table, which would break it into lines.
    const std::string command =
        line_to_try(status_item(report.at("nodes"), "name", report.at("node")));
    return table_text(rows, columns) + (command.empty() ? "" : "\nTo try it: " + command + "\n");
}

}  // namespace causeway::root
