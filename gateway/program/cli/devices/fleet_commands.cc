// The command lines of `causeway shadow`, `causeway job` and the commands to a device. fleet_call.h
// does what they say.

#include <CLI/CLI.hpp>

#include "core/io/text_file.h"
#include "gateway/access/auth/device.h"
#include "gateway/program/cli/devices/fleet_call.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/verb.h"
#include "gateway/program/config/written_json.h"

namespace causeway::root::fleet_cli {
namespace {

using queue_cli::Form;
using queue_cli::kNumber;
using queue_cli::kWord;
using queue_cli::Verb;

bool put_json(const std::string& text, Json& member) {
    constexpr std::size_t kFileBytesMax = std::size_t{1} << 20;
    const bool is_file = text.starts_with('@');
    const Result<std::string> json =
        is_file ? io::read_text(text.substr(1), kFileBytesMax) : Result<std::string>(text);
    const auto read = json ? parse_written_json(is_file ? text.substr(1) : "the JSON", *json)
                           : fail(json.error().message);
    if (!read) {
        throw CLI::ValidationError(read.error().message +
                                   (is_file ? "" : "; a file is named as @FILE"));
    }
    member = read->value;
    return true;
}

bool put_firmware(const std::string& text, Json& member) {
    const std::size_t first = text.find_first_not_of(" \t\r\n");
    return first != std::string::npos && (text[first] == '{' || text[first] == '@') &&
           put_json(text, member);
}

// A tag that is given again gets a list of values. Any other condition on a tag is for the search.
void put_job_tag(const std::string& text, Json& plan) {
    const std::size_t at = text.find_first_of("=!<>");
    if (at == std::string::npos || text[at] != '=' || text.ends_with('*')) {
        plan["search"]["tag"].push_back(text);
        return;
    }
    Json& values = plan["tags"][text.substr(0, at)];
    if (values.is_null()) {
        values = text.substr(at + 1);
    } else {
        values = values.is_array() ? values : Json::array({values});
        values.push_back(text.substr(at + 1));
    }
}

bool put_tag_change(const std::string& text, Json& member) {
    const std::size_t at = text.find('=');
    const bool repeats = member.contains(text.substr(0, at));
    member[text.substr(0, at)] = at + 1 == text.size() ? Json() : Json(text.substr(at + 1));
    return at != std::string::npos && !repeats;
}

bool put_stages(const std::string& text, Json& member) {
    member = Json::parse("[" + text + "]", nullptr, false);
    return member.is_array();
}

constexpr Form kJson{"JSON", "JSON, or @FILE", put_json};
constexpr Form kFirmware{"JSON", R"(JSON such as {"version": "2.1"} (the image goes with --file))",
                         put_firmware};
constexpr Form kSeconds{"DURATION", "a duration such as 90s, 1h30m or 7d", queue_cli::put_duration};
constexpr Form kTagChanges{"NAME=VALUE", "NAME=VALUE, once for each name", put_tag_change, true};
constexpr Form kStages{"LIST", "percentages such as 1,10,100", put_stages};

struct Family {
    CLI::App* app = nullptr;
    int* exit_code = nullptr;

    Verb add(const std::string& verb, const std::string& help, int (*run)(const Call&),
             bool names_one = true) const {
        const Verb added = queue_cli::add_verb(*app, app->get_name(), verb, help, run, *exit_code);
        if (added.call->kind != "job") {
            const bool takes_list = run == tag_device;
            added.app
                ->add_option("DEVICE", added.call->name,
                             takes_list ? "PRODUCT/DEVICE, or - to read `device list --json`"
                                        : "PRODUCT/DEVICE")
                ->required()
                ->check([takes_list](const std::string& key) -> std::string {
                    const bool valid = auth::parse_device_key(key) || (takes_list && key == "-");
                    return valid ? "" : "a device is named PRODUCT/DEVICE";
                });
        } else if (names_one) {
            added.app->add_option("JOB", added.call->name, "Name of the job")
                ->required()
                ->check([](const std::string& name) -> std::string {
                    const std::string blank = auth::outer_blank(name);
                    return auth::is_name(name) || !blank.empty()
                               ? blank
                               : "must be 1 to 64 of A-Z a-z 0-9 _ . : -";
                });
        }
        return added;
    }
};

void add_shadow_verbs(const Family& shadow) {
    shadow.app->require_subcommand(1)->footer(
        "Examples:\n"
        "  causeway shadow show thermo/d1\n"
        "  causeway shadow update thermo/d1 --desired '{\"target\": 21}'\n"
        "More: docs/devices/shadows.md. Exit code: 0 done, 2 the request failed.");
    const Verb showing = shadow.add("show", "Print desired beside reported", show_shadow);
    const Verb updating = shadow.add("update", "Change values; null removes one", update_shadow);
    updating.option("--desired", "desired", kJson, "What the device is to be, or @FILE");
    updating.option("--reported", "reported", kJson, "What it is, or @FILE");
    updating.option("--if-version", "version", kNumber, "Only if the shadow has this version");
    const Verb deleting = shadow.add("delete", "Delete a shadow", delete_shadow);
    deleting.into(deleting.call->filter, "--if-version", "version", kNumber,
                  "Only if the shadow has this version");
    for (const Verb& verb : {showing, updating, deleting}) {
        verb.into(verb.call->filter, "--name", "name", kWord, "Of a named shadow");
    }
    shadow.add("list", "The shadows of a device", list_shadows);
}

void add_call_verbs(const Family& device) {
    const Verb calling = device.add("call", "Send a command, and wait for its answer", call_device);
    calling.app->footer(
        "Example:\n"
        "  causeway device call thermo/d1 reboot '{\"delay_s\": 5}'\n"
        "More: docs/devices/commands.md.\n"
        "Exit code: 0 it succeeded, 1 it did not or has no answer yet, 2 the request failed.");
    calling.option("COMMAND", "name", kWord, "What the device is to do")->required();
    calling.option("PAYLOAD", "payload", kJson, "Its JSON, or @FILE");
    calling.option("--wait", "wait_s", kSeconds, "For the answer [30s]; 0 only prints the id");
    calling.option("--expiry", "expiry_s", kSeconds, "How long it waits for the device [1h]");
    calling.option("--id", "id", kWord, "A repeated call with this id is the same command");
    const Verb listing = device.add("commands", "Its open and recent commands", list_commands);
    listing.into(listing.call->filter, "--state", "state", kWord, "Only those, such as pending");
    const Verb tagging =
        device.add("tag", "Change the tags by which jobs and rules know it", tag_device);
    tagging.option("TAGS", "tags", kTagChanges, "NAME= removes one")->required();
    tagging.app->footer(
        "Examples:\n"
        "  causeway device tag thermo/d1 site=north\n"
        "  causeway device list thermo --reported fw=2.0 --all --json | causeway device tag - "
        "old=1\n"
        "Exit code: 0 done, 1 some listed devices were refused, 2 the request failed.");
    device.add("cancel", "Cancel a command", cancel_command).id("ID", "Of the command")->required();
}

// These are the conditions of `device list`.
void add_job_search_options(const Verb& verb) {
    Json& plan = verb.call->body;
    const auto add_condition = [&verb](const char* flag, const char* help, auto put) {
        const auto put_all = [put](const std::vector<std::string>& texts) {
            std::ranges::for_each(texts, put);
        };
        verb.app->add_option_function<std::vector<std::string>>(flag, put_all, help)
            ->type_name("CONDITION")
            ->allow_extra_args(false);
    };
    const auto add_value = [&](const char* flag, const char* key, const char* help) {
        verb.app->add_option_function<std::string>(
            flag, [&plan, key](const std::string& text) { plan["search"][key] = text; }, help);
    };
    const auto add_flag = [&](const char* flag, const char* key, bool value, const char* help) {
        return verb.app->add_flag_callback(
            flag, [&plan, key, value] { plan["search"][key] = value; }, help);
    };
    add_condition("--tag", "Only devices that have it, such as site=north",
                  [&plan](const std::string& text) { put_job_tag(text, plan); });
    add_condition("--reported", "On the shadow's reported state, such as 'firmware<2.1'",
                  [&plan](const std::string& text) { plan["search"]["reported"].push_back(text); });
    add_condition("--desired", "On the shadow's desired state",
                  [&plan](const std::string& text) { plan["search"]["desired"].push_back(text); });
    add_value("--shadow", "shadow", "Search the shadow of this name");
    CLI::Option* online = add_flag("--online", "online", true, "Only connected devices");
    add_flag("--offline", "online", false, "Only the others")->excludes(online);
    add_value("--seen-since", "seen_since", "Only those connected since then, such as 2h");
    add_value("--not-seen-since", "not_seen_since", "Only those not connected since then");
    CLI::Option* seen = add_flag("--seen", "seen", true, "Only those that ever connected");
    add_flag("--never-seen", "seen", false, "Only the others")->excludes(seen);
    add_value("--expires-within", "expires_within",
              "Only those whose certificate ends within this time");
    add_value("--issuer", "issuer", "Only those that use a certificate of this issuer");
    add_value("--gateway", "gateway", "Only those bound to this PRODUCT/DEVICE");
}

void add_job_verbs(const Family& job) {
    job.app->require_subcommand(1)->footer(
        "Examples:\n"
        "  causeway job start fw-2.1 --product thermo --file fw-2.1.bin --stages 1,10,100\n"
        "  causeway job start setup --product thermo --reported '!site' --command setup "
        "--stay-open\n"
        "  causeway job devices fw-2.1 --state failed\n"
        "More: docs/devices/commands.md.\n"
        "Exit code: 0 done; 1 a job that was followed did not finish, or no device succeeded;\n"
        "2 the request failed.");
    const Verb starting = job.add("start", "Send a command to many devices", start_job);
    starting.option("--product", "product", kWord, "Whose devices");
    add_job_search_options(starting);
    starting.toggle("--stay-open", "stay_open", "Also take devices that match later, until closed");
    starting.option("--command", "command", kWord, "What they are to do");
    starting.option("--payload", "payload", kJson, "Its JSON, or @FILE");
    starting.option("--firmware", "firmware", kFirmware,
                    "In their place: version, signature, url, sha256");
    starting
        .option("--file", "file_path", kWord, "Upload it, and fill in its size, hashes and URL")
        ->type_name("PATH");
    starting.option("--file-name", "file", kWord, "Its name in the hub; alone, a stored file");
    starting.option("--expiry", "expiry_s", kSeconds, "How long each command waits [7d]");
    starting.option("--rate", "rate", kNumber, "Commands a second [100]");
    starting.option("--stages", "stages", kStages, "Percent of the devices [100]");
    starting.option("--stage-wait", "stage_wait_s", kSeconds, "For a stage's last answers [5m]");
    starting.option("--failures-max", "failures_percent_max", kNumber,
                    "It stops when more than this percentage fail [10]");
    starting.option("--answers-min", "answers_min", kNumber, "Before that counts in a stage [10]");
    starting.app->add_option("--settings", starting.call->settings,
                             "The same in the JSON of the API, or @FILE with it");
    starting.toggle("--dry-run", "dry_run", "Only say how many devices it would take");
    for (const Verb& verb : {starting, job.add("show", "Its progress", show_job)}) {
        verb.app->add_flag("-f,--follow", verb.call->follow, "Wait until it ends or stops");
    }
    job.add("list", "All jobs", list_jobs, false);
    const Verb listing = job.add("devices", "The outcome of each device", list_job_devices);
    listing.into(listing.call->filter, "--state", "state", kWord,
                 "Only those, such as failed, or waiting for all without an outcome");
    listing.app->add_flag_callback(
        "--offline", [call = listing.call] { call->filter["offline"] = true; },
        "Only those that are offline and, without --state, have no outcome");
    job.add("close", "Take no further devices into a job that stays open", steer_job);
    job.add("pause", "Send no more, and hold back what no device has got", steer_job);
    job.add("resume", "Go on after a pause or a stop", steer_job);
    job.add("cancel", "End it, and cancel its open commands", steer_job);
    job.add("delete", "Forget one that has ended", steer_job);
}

}  // namespace
}  // namespace causeway::root::fleet_cli

namespace causeway::root {

void add_fleet_commands(CLI::App& app, int& exit_code) {
    fleet_cli::add_call_verbs({app.get_subcommand("device"), &exit_code});
    fleet_cli::add_shadow_verbs(
        {app.add_subcommand("shadow", "The desired and reported state of devices"), &exit_code});
    fleet_cli::add_job_verbs(
        {app.add_subcommand("job", "Commands and firmware for many devices"), &exit_code});
}

}  // namespace causeway::root
