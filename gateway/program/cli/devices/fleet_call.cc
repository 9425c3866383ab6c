#include "gateway/program/cli/devices/fleet_call.h"

#include <algorithm>
#include <chrono>
#include <iostream>
#include <map>
#include <thread>

#include "gateway/program/cli/devices/file_transfer.h"
#include "gateway/program/cli/shared/table.h"

namespace causeway::root::fleet_cli {
namespace {

using display::cell;

constexpr std::uint64_t kPollMaxS = 30;

std::string url_of(const Call& call, const std::string& path) {
    const std::size_t slash = call.name.find('/');
    return call.kind == "job" ? call.url(path)
                              : call.api + "/v1/devices/" + escape_url(call.name.substr(0, slash)) +
                                    "/" + escape_url(call.name.substr(slash + 1)) + path;
}

Json ask_shadow(const Call& call, const std::string& method,
                const std::optional<std::string>& body = std::nullopt) {
    return ask_api(method, url_of(call, "/shadow" + queue_cli::query_text(call.filter)), body);
}

void warn_of_missing_nodes(const Json& answer) {
    for (const Json& node : answer.value("missing_nodes", Json::array())) {
        std::cerr << "node " << node << " does not answer: its devices count as offline\n";
    }
}

// Effect: prints the items of all pages.
int print_list_of(const Call& call, const std::string& list,
                  const std::vector<std::string>& names) {
    Json items = Json::array();
    for (Json query = call.filter;;) {
        const Json page = ask_api("GET", url_of(call, (call.name.empty() ? "" : "/" + list) +
                                                          queue_cli::query_text(query)));
        if (page.is_null()) {
            return 2;
        }
        queue_cli::warn_of_missing_sets(page);
        warn_of_missing_nodes(page);
        items.insert(items.end(), page.at(list).begin(), page.at(list).end());
        if (!page.contains("next")) {
            break;
        }
        query["after"] = page["next"];
        query["max"] = 1'000;
    }
    if (call.json) {
        display::print_json({{list, items}});
        return 0;
    }
    for (Json& item : items) {
        item.update(item.value("devices", Json::object()));
        if (item.contains("result")) {
            item["result"] = item["result"].dump();
        }
    }
    display::print_table(items, names);
    return 0;
}

// Effect: sets cell `column` of the row of each value, by its path.
void add_values(const Json& value, const std::string& path, std::size_t column,
                std::map<std::string, TableRow>& rows) {
    if (!value.is_object() || (value.empty() && !path.empty())) {
        rows.try_emplace(path, TableRow{path, "-", "-", ""}).first->second[column] =
            column == 3 ? "differs" : value.dump();
        return;
    }
    for (const auto& member : value.items()) {
        add_values(member.value(), path + (path.empty() ? "" : ".") + member.key(), column, rows);
    }
}

std::string offline_text(const Call& call, const Json& offline) {
    const Json& first = offline.at("first");
    const bool is_complete = offline.at("complete") == true;
    std::string text = (is_complete ? "" : "at least ") + offline.at("count").dump();
    for (const Json& device : first) {
        text += (&device == &first.front() ? ": " : ", ") + device.get<std::string>();
    }
    return is_complete && offline.at("count") == first.size()
               ? text
               : text + "; see `causeway job devices " + call.name + " --offline`";
}

int print_job(const Call& call, const Json& job) {
    if (job.is_null() || call.json) {
        return call.report(job, "");
    }
    display::Rows rows =
        display::rows_of(job, {"name", "state", "reason", "product", "command", "file"});
    for (const char* key : {"tags", "search"}) {
        if (!job.value(key, Json::object()).empty()) {
            rows.push_back({key, job.at(key).dump()});
        }
    }
    if (job.contains("stay_open")) {
        rows.push_back(
            {"open", job.at("stay_open") == true ? "yes, until `causeway job close`" : "no"});
    }
    rows.push_back({"stage", cell(job, "stage") + " of " + job.at("stages").dump() + " %"});
    for (const char* state : {"all", "queued", "pending", "silent", "succeeded", "failed",
                              "expired", "timed_out", "cancelled"}) {
        rows.push_back({state == std::string_view("all") ? "devices" : std::string("  ") + state,
                        job.at("devices").value(state, Json(0)).dump()});
    }
    if (job.contains("offline")) {
        rows.push_back({"offline", offline_text(call, job.at("offline"))});
    }
    display::print_rows(rows);
    warn_of_missing_nodes(job);
    return 0;
}

// A job that stays open never finishes, so it counts as done while all its devices have outcomes.
bool is_under_way(const Json& job) {
    const Json& devices = job.at("devices");
    const bool is_idle = job.value("stay_open", false) && devices.at("all") != 0 &&
                         devices.at("queued") == 0 && devices.at("pending") == 0 &&
                         devices.at("silent") == 0;
    return job.at("state") == "stopping" || (job.at("state") == "running" && !is_idle);
}

// Effect: with --follow, tells the progress until the job is not under way any more.
int follow_job(const Call& call, Json job) {
    for (std::string told; call.follow && job.is_object() && is_under_way(job);) {
        const Json& devices = job.at("devices");
        std::string line =
            "stage " + cell(job, "stage") + ": " + devices.at("succeeded").dump() + " of " +
            devices.at("all").dump() + " succeeded, " + devices.at("failed").dump() + " failed, " +
            devices.at("pending").dump() + " pending, " + devices.value("silent", Json(0)).dump() +
            " silent" + (job.contains("reason") ? "; " + cell(job, "reason") : "") + "\n";
        std::cerr << (line == told ? "" : line);
        told = std::move(line);
        std::this_thread::sleep_for(std::chrono::seconds(1));
        if (const HttpAnswer next = send_request("GET", call.url("")); next.status != 503) {
            job = json_or_null(next);
        }
    }
    const int code = print_job(call, job);
    if (code != 0 || !call.follow) {
        return code;
    }
    if (job.at("state") != "finished" && job.at("state") != "running") {
        return 1;
    }
    if (job.at("devices").at("succeeded") == 0) {
        std::cerr << "no device has succeeded: see causeway job devices " << call.name << "\n";
        return 1;
    }
    return 0;
}

// Turns a device as the API shows it into the one to store, with the tags that `call` asks for.
void change_tags(const Call& call, Json& device) {
    // The hub keeps credentials that are not named. `matched` is added by a search.
    for (const char* key : {"secrets", "passwords", "matched"}) {
        device.erase(key);
    }
    device["tags"].merge_patch(call.body.at("tags"));
}

// Tags the devices that `device list --json` has written to standard input. Each line has its
// revision, so a device that has changed since is refused instead of overwritten.
int tag_listed_devices(const Call& call) {
    constexpr std::size_t kBatchLinesMax = 500;
    constexpr std::size_t kBatchBytes = std::size_t{256} << 10;
    std::uint64_t number = 0;
    std::uint64_t tagged = 0;
    for (std::string line; std::cin.peek() != std::char_traits<char>::eof();) {
        std::string batch;
        for (std::size_t lines = 0;
             lines < kBatchLinesMax && batch.size() < kBatchBytes && std::getline(std::cin, line);
             ++lines) {
            ++number;
            Json device = Json::parse(line, nullptr, false);
            if (!device.is_object() || !device.contains("revision")) {
                std::cerr << "line " << number << " is not from `causeway device list --json`; "
                          << display::counted(tagged, "device") << " tagged\n";
                return 2;
            }
            change_tags(call, device);
            batch += device.dump() + "\n";
        }
        const Json answer = ask_api("POST", call.api + "/v1/devices/import?mode=replace", batch);
        if (answer.is_null()) {
            std::cerr << display::counted(tagged, "device") << " tagged; repeat both commands\n";
            return 2;
        }
        tagged += answer.at("done").get<std::uint64_t>();
        for (const Json& failure : answer.value("failures", Json::array())) {
            std::cerr << cell(failure, "key") << ": " << cell(failure, "error") << "\n";
        }
    }
    (void)call.report({{"done", tagged}, {"failed", number - tagged}},
                      display::counted(tagged, "device") + " tagged, " +
                          std::to_string(number - tagged) + " refused");
    return tagged == number ? 0 : 1;
}

}  // namespace

int show_shadow(const Call& call) {
    const Json shadow = ask_shadow(call, "GET");
    if (shadow.is_null() || call.json) {
        return call.report(shadow, "");
    }
    std::map<std::string, TableRow> values;
    std::size_t column = 0;
    for (const char* part : {"desired", "reported", "delta"}) {
        add_values(shadow.at("state").value(part, Json::object()), "", ++column, values);
    }
    display::Rows rows{{"KEY", "DESIRED", "REPORTED", ""}};
    for (auto& [path, row] : values) {
        rows.push_back(std::move(row));
    }
    std::cout << "version " << shadow.at("version") << "\n" << table_text(rows, terminal_columns());
    return 0;
}

int list_shadows(const Call& call) { return print_list_of(call, "shadows", {"name", "version"}); }

int update_shadow(const Call& call) {
    Json state = call.body;
    Json update{{"version", state.value("version", Json())}};
    state.erase("version");
    if (state.empty()) {
        return print_error("say what to change, as in: --desired '{\"on\": true}'");
    }
    update["state"] = state;
    const Json done = ask_shadow(call, "PATCH", update.dump());
    return call.report(done, done.is_null() ? "" : "version " + cell(done, "version"));
}

int delete_shadow(const Call& call) {
    return call.report(ask_shadow(call, "DELETE"), "the shadow is deleted");
}

int call_device(const Call& call) {
    Json order = call.body;
    std::uint64_t left_s = order.value("wait_s", kPollMaxS);
    order.erase("wait_s");
    Json command = ask_api("POST", url_of(call, "/commands"), order.dump());
    const bool waits = left_s != 0;
    for (std::uint64_t wait_s = 0;
         command.is_object() && !command.contains("ended_ms") && left_s != 0; left_s -= wait_s) {
        wait_s = std::min(left_s, kPollMaxS);
        const HttpAnswer next =
            send_request("GET", url_of(call, "/commands/" + escape_url(command.at("id")) +
                                                 queue_cli::query_text({{"wait_s", wait_s}})));
        if (next.status == 200) {
            command = Json::parse(next.body);
        } else if (next.status == 404) {
            std::cerr << "the command " << cell(command, "id")
                      << " is gone: its device was deleted\n";
            return 1;
        } else {  // The command stands, so its id must be told in any case.
            wait_s = 1;
            std::this_thread::sleep_for(std::chrono::seconds(wait_s));
        }
    }
    if (command.is_null()) {
        return 2;
    }
    const std::string id = command.at("id");
    const std::string state = command.at("state");
    if (waits && !command.contains("ended_ms")) {
        std::cerr << "no answer yet, and the command stays until " << cell(command, "expires_ms")
                  << ": see causeway device commands " << fitted(call.name, 256) << "\n";
    }
    const std::string result = command.contains("result") ? " " + command["result"].dump() : "";
    (void)call.report(command, waits ? id + " " + state + display::harmless_lines(result, "") : id);
    return !waits || state == "succeeded" ? 0 : 1;
}

int list_commands(const Call& call) {
    return print_list_of(call, "commands", {"id", "name", "state", "created_ms", "result"});
}

int cancel_command(const Call& call) {
    return call.report(ask_api("DELETE", url_of(call, "/commands/" + escape_url(call.id))),
                       "the command is cancelled");
}

int tag_device(const Call& call) {
    if (call.name == "-") {
        return tag_listed_devices(call);
    }
    Json device = ask_api("GET", url_of(call, ""));
    if (device.is_null()) {
        return 2;
    }
    change_tags(call, device);
    return call.report(ask_api("PUT", url_of(call, ""), device.dump()),
                       device["tags"].dump(-1, ' ', true));
}

int list_jobs(const Call& call) {
    return print_list_of(
        call, "jobs",
        {"name", "state", "product", "command", "all", "succeeded", "failed", "silent"});
}

int start_job(const Call& call) {
    Json plan = call.with_settings();
    if (plan.is_null() || !file_cli::upload_for_job(call, plan)) {
        return 2;
    }
    if (plan.erase("dry_run") == 0) {
        const HttpAnswer answer = send_request("PUT", call.url(""), plan.dump());
        const Json job = json_or_null(answer);
        if (answer.status == 200 && job.is_object()) {
            std::cerr << (job.at("state") == "finished"
                              ? "Nothing was started, because this job has finished already. To "
                                "run it again, choose a new name.\n"
                              : "This job was there already, so no second one was started.\n");
        }
        if (job.contains("warning")) {
            std::cerr << "warning: " << cell(job, "warning") << "\n";
        }
        return follow_job(call, job);
    }
    const Json seen = call.ask("POST", "/preview", plan);
    const std::uint64_t devices = seen.is_null() ? 0 : seen.value("devices", std::uint64_t{0});
    return call.report(seen, "the job would take " + display::counted(devices, "device"));
}

int show_job(const Call& call) {
    // A hub of the last release refuses the parameter.
    const HttpAnswer job = send_request("GET", call.url("?presence=true"));
    return follow_job(call, job.status == 400 ? call.ask("GET", "") : json_or_null(job));
}

int list_job_devices(const Call& call) {
    Call listing = call;
    if (call.filter.contains("offline") && !call.filter.contains("state")) {
        listing.filter["state"] = "waiting";
    }
    return print_list_of(listing, "devices", {"device", "state", "result"});
}

int steer_job(const Call& call) {
    return call.verb == "delete"
               ? call.report(call.ask("DELETE", ""), "the job is deleted")
               : print_job(call, call.ask("POST", "/" + call.verb, Json::object()));
}

}  // namespace causeway::root::fleet_cli
