// `causeway campus`: a second campus, by the HTTP API of any node (docs/operate/campus.md).
#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdio>
#include <fstream>
#include <functional>
#include <iostream>
#include <memory>
#include <system_error>
#include <thread>
#include <utility>

#include <absl/strings/str_cat.h>
#include <absl/time/time.h>
#include <CLI/CLI.hpp>

#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/commands.h"
#include "gateway/program/cli/shared/display.h"
#include "gateway/program/cli/shared/subcommands.h"

namespace causeway::root {
namespace {

using Json = nlohmann::json;

struct CampusArguments {
    std::string api = kDefaultApi;
    std::string file{};
    std::uint64_t first_line = 1;
    bool json = false;
    bool discard = false;
    bool other_is_down = false;
    bool no_wait = false;
    bool skip_notes = false;

    [[nodiscard]] std::string url(const std::string& verb = "") const {
        return api + "/v1/campus" + (verb.empty() ? "" : "/" + verb);
    }
};

std::string seconds_text(const Json& ms) {
    return absl::StrCat(ms.get<std::uint64_t>() / 1000, ".", ms.get<std::uint64_t>() % 1000 / 100,
                        " s");
}

void print_campus(const Json& status) {
    std::cout << status.at("summary").get<std::string>() << "\n";
    if (status.at("other").is_null()) {
        return;
    }
    display::Rows rows{{"CAMPUS", "ROLE", "GENERATION", "LEVEL", "HEARD"}};
    for (const Json& side : {status.at("own"), status.at("other")}) {
        const bool own = !side.contains("silent_ms");
        rows.push_back({display::cell(side, "name"), display::cell(side, "role"),
                        display::cell(side, "generation"), display::cell(side, "level"),
                        own                     ? "(this one)"
                        : side.contains("role") ? seconds_text(side.at("silent_ms")) + " ago"
                                                : "not yet"});
    }
    display::print_rows(rows);
    if (status.at("cut").is_string() && status.at("lag_ms").is_number()) {
        std::cout << "the copy is of " << status.at("cut").get<std::string>() << ", and lags by "
                  << seconds_text(status.at("lag_ms")) << " and "
                  << display::size_text(status.at("lag_bytes")) << "\n";
    }
    for (const Json& side : {status.at("own"), status.at("other")}) {
        for (const char* key : {"doing", "trouble"}) {
            if (const std::string line = side.value(key, ""); !line.empty()) {
                std::cout << side.at("name").get<std::string>() << ": " << line << "\n";
            }
        }
    }
    display::print_lines(status.at("remarks"), "note: ");
}

int end_with(const CampusArguments& arguments, const tl::expected<Json, int>& status) {
    if (status) {
        arguments.json ? void(print_answer(*status)) : print_campus(*status);
    }
    return status ? 0 : status.error();
}

int show_campus(const CampusArguments& arguments) {
    return end_with(arguments, json_or_exit_code(send_request("GET", arguments.url())));
}

int check_campus(const CampusArguments& arguments) {
    const auto status = json_or_exit_code(send_request("GET", arguments.url()));
    if (!status) {
        return status.error();
    }
    const int exit_code = status->at("against_promote").empty() ? 0 : 1;
    if (arguments.json) {
        print_answer(*status);
        return exit_code;
    }
    for (const auto& [what, key] :
         {std::pair("a promotion", "against_promote"), std::pair("a switch", "against_switch")}) {
        std::cout << what << (status->at(key).empty() ? " would work" : " would not work");
        if (exit_code == 0 && key == std::string_view("against_promote")) {
            std::cout << ", and go back to " << status->at("cut").get<std::string>();
        }
        std::cout << "\n";
        display::print_lines(status->at(key), "  ");
    }
    display::print_lines(status->at("remarks"), "note: ");
    return exit_code;
}

// Posts the request, and then tells what the campus is doing until `is_over` holds for the status
// before the request and that of now. Returns the latter, or the exit code.
using CampusIsOver = std::function<bool(const Json& before, const Json& now)>;
tl::expected<Json, int> change_campus(const CampusArguments& arguments, const std::string& verb,
                                      const Json& body, const CampusIsOver& is_over) {
    constexpr auto kLook = std::chrono::milliseconds(100);
    constexpr auto kTell = std::chrono::seconds(2);
    constexpr auto kSilence = std::chrono::seconds(60);
    const auto before = json_or_exit_code(send_request("GET", arguments.url()));
    auto begun = before.and_then([&](const Json&) {
        return json_or_exit_code(send_request("POST", arguments.url(verb), body.dump()));
    });
    if (!begun) {
        return begun;
    }
    if (arguments.no_wait) {
        std::cout << (arguments.json ? begun->dump(2) : begun->at("done").get<std::string>())
                  << "\n";
        return tl::unexpected(0);
    }
    HttpClient client;
    auto heard_at = std::chrono::steady_clock::now();
    auto told_at = heard_at;
    for (std::string told;; std::this_thread::sleep_for(kLook)) {
        const HttpAnswer answer = client.request("GET", arguments.url());
        const auto now = std::chrono::steady_clock::now();
        if ((!answer.error.empty() || answer.status >= 500) && now < heard_at + kSilence) {
            continue;
        }
        heard_at = now;
        if (answer.status == 401 && verb == "follow") {
            std::cout
                << "This campus follows, and has taken the other one's tokens in place of its "
                   "own. Use one of those with `causeway campus status` to see how far it is.\n";
            return tl::unexpected(0);
        }
        auto status = json_or_exit_code(answer);
        if (!status || is_over(*before, *status)) {
            return status;
        }
        const Json& own = status->at("own");
        const std::string line = own.at(own.at("trouble") == "" ? "doing" : "trouble");
        if (now > told_at + kTell && !line.empty() && std::exchange(told, line) != line) {
            told_at = now;
            std::cerr << line << "\n";
        }
    }
}

int follow_campus(const CampusArguments& arguments) {
    const auto has_copy = [](const Json&, const Json& now) { return now.at("caught_up") == true; };
    return end_with(arguments,
                    change_campus(arguments, "follow", {{"discard", arguments.discard}}, has_copy));
}

// The first campus hears a moment later than the second that the copy has caught up.
void await_word_of_copy(const CampusArguments& arguments) {
    HttpClient client;
    for (int tries = 0; tries < 20; ++tries) {
        if (client.request("GET", arguments.url()).body.find("has not caught up\"") ==
            std::string::npos) {
            return;
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
}

int switch_campus(const CampusArguments& arguments) {
    std::string role_before;
    const auto is_over = [&role_before](const Json& before, const Json& now) {
        role_before = before.at("own").at("role");
        const Json& other = now.at("other");
        const Json& first = now.at("own").at("role") == "second" ? other : now.at("own");
        return first.value("role", "") == "first" &&
               first.at("generation") > before.at("own").at("generation");
    };
    await_word_of_copy(arguments);
    const auto status = change_campus(arguments, "switch", Json::object(), is_over);
    const int exit_code = end_with(arguments, status);
    if (status && status->at("own").at("role") == role_before) {
        std::cerr << "The switch was given up, because the second campus did not take over in "
                     "time. Nothing was lost.\n";
        return 1;
    }
    return exit_code;
}

int promote_campus(const CampusArguments& arguments) {
    if (!arguments.other_is_down) {
        if (check_campus(arguments) == 0) {
            std::cerr << "Nothing was changed. What the other campus has acknowledged since then "
                         "would be missing here.\nMake sure that it is down and stays so, and then "
                         "add --other-is-down.\n";
        }
        return 1;
    }
    const auto serves = [](const Json&, const Json& now) {
        return now.at("own").at("role") == "first";
    };
    const auto status = change_campus(arguments, "promote", {{"other_is_down", true}}, serves);
    if (status && !arguments.json) {
        std::cout << status->at("own").at("name").get<std::string>() << " serves, with the data of "
                  << status->at("promoted_to").get<std::string>() << "\n";
        return 0;
    }
    return end_with(arguments, status);
}

int leave_campus(CampusArguments arguments) {
    arguments.no_wait = true;
    return end_with(arguments, change_campus(arguments, "leave", Json::object(), nullptr));
}

// The file holds messages, so only its owner may read it. It is durable before the operator is
// told that the campus may be discarded.
int export_campus(const CampusArguments& arguments) {
    const auto refuse = [&arguments] {
        std::cerr << arguments.file << ": " << std::generic_category().message(errno) << "\n";
        return 2;
    };
    auto page = json_or_exit_code(send_request("POST", arguments.url("export"), "{}"));
    if (!page) {
        return page.error();
    }
    const int descriptor =
        ::open(arguments.file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(
        descriptor < 0 ? nullptr : ::fdopen(descriptor, "w"), &std::fclose);
    if (!file) {
        return refuse();
    }
    std::uint64_t requests = 0;
    std::uint64_t notes = 0;
    std::uint64_t gaps = 0;
    for (; page && page->at("next").is_string();
         page = json_or_exit_code(send_request("POST", arguments.url("export"),
                                               Json{{"after", page->at("next")}}.dump()))) {
        for (const Json& gap : page->at("gaps")) {
            ++gaps;
            std::cerr << "gap: " << gap.get<std::string>() << "\n";
            (*page)["lines"].push_back({{"note", gap}});
        }
        for (const Json& line : page->at("lines")) {
            ++(line.contains("note") ? notes : requests);
            (void)std::fputs((line.dump() + "\n").c_str(), file.get());
        }
    }
    if (!page || std::fflush(file.get()) != 0 || std::ferror(file.get()) != 0 ||
        ::fsync(descriptor) != 0) {
        const int exit_code = page ? refuse() : page.error();
        (void)::unlink(arguments.file.c_str());
        return exit_code;
    }
    std::cout << arguments.file << " has " << display::counted(requests, "request") << " and "
              << display::counted(notes, "note") << "\n";
    return gaps == 0 ? 0 : 1;
}

// Only what an export can hold is sent, since the token may be an administrator's.
bool is_replayable(const Json& line) {
    if (!line.is_object() || !line.contains("body") || !line.value("path", Json()).is_string()) {
        return false;
    }
    const std::string path = line.at("path");
    const Json method = line.value("method", Json());
    const bool transaction =
        path.starts_with("/v1/queues/") && path.find("/transactions/") != std::string::npos;
    return (method == "POST" || (method == "PUT" && transaction)) &&
           path.find("/..") == std::string::npos && path.find_first_of("?#") == std::string::npos &&
           (path == "/v1/publish" || transaction || path.ends_with("/messages") ||
            path.ends_with("/records"));
}

// A publish says who first sent it, and when.
Json body_to_replay(const Json& line) {
    Json body = line.at("body");
    absl::Time at;
    const Json time = line.value("at", Json());
    if (line.at("path") != "/v1/publish" || !body.is_object() || !time.is_string() ||
        !absl::ParseTime(absl::RFC3339_full, time.get<std::string>(), &at, nullptr)) {
        return body;
    }
    Json replayed = line.value("sender", Json()).is_object() ? line.at("sender") : Json::object();
    replayed["at_ms"] = absl::ToUnixMillis(at);
    replayed["client_id"] = line.value("client_id", Json(""));
    body["replayed"] = std::move(replayed);
    return body;
}

// Empty: it was sent. Otherwise stderr has the cause, and this is the remedy.
std::string replay_line(const CampusArguments& arguments, HttpClient& client, const Json& line,
                        std::uint64_t number) {
    const std::string from_here = absl::StrCat("--from ", number);
    const std::string from_next = absl::StrCat("--from ", number + 1);
    if (line.is_object() && line.value("note", Json()).is_string()) {
        std::cerr << "Behind the cut, " << line.at("note").get<std::string>() << ".\n";
        return "Repeat that, and go on with " + from_next + ". With --skip-notes no note stops it.";
    }
    if (!is_replayable(line)) {
        std::cerr << "It is no line of `causeway campus export`, or is not saved as UTF-8.\n";
        return "Fix it, and go on with " + from_here + ".";
    }
    const HttpAnswer answer =
        client.request(line.at("method"), arguments.api + line.at("path").get<std::string>(),
                       body_to_replay(line).dump());
    const bool refused = answer.status >= 400 && answer.status < 500 && answer.status != 401;
    return good(answer) ? ""
                        : "Go on with " + from_here +
                              (refused ? ", or with " + from_next + " to leave it out." : ".");
}

int replay_export(const CampusArguments& arguments) {
    std::ifstream file(arguments.file);
    HttpClient client;
    std::uint64_t number = 0;
    std::uint64_t sent = 0;
    for (std::string text; std::getline(file, text);) {
        const Json line = Json::parse(text, nullptr, false);
        if (++number < arguments.first_line ||
            text.find_first_not_of(" \t\r") == std::string::npos ||
            (arguments.skip_notes && line.is_object() && line.contains("note"))) {
            continue;
        }
        if (const std::string remedy = replay_line(arguments, client, line, number);
            !remedy.empty()) {
            std::cerr << arguments.file << ":" << number << ": all before it was sent. " << remedy
                      << "\n";
            return 1;
        }
        ++sent;
    }
    if (arguments.first_line > number + 1) {
        std::cerr << arguments.file << " has only " << display::counted(number, "line") << "\n";
        return 2;
    }
    std::cout << display::counted(sent, "request") << " sent\n";
    return 0;
}

}  // namespace

void add_campus_commands(CLI::App& app, int& exit_code) {
    auto arguments = std::make_shared<CampusArguments>();
    CLI::App* campus = app.add_subcommand("campus", "Keep a copy of the hub at another site");
    campus->require_subcommand(1);
    campus->footer(
        "Each command asks the campus of --api. docs/operate/disasters.md says which to use when.");
    const Subcommands<CampusArguments> verbs{campus, arguments, &exit_code};
    const auto may_return = [&](CLI::App* command) {
        command->add_flag("--no-wait", arguments->no_wait, "Return once it is decided");
        return command;
    };
    verbs.add_client("status", "Show both campuses, and the lag", show_campus);
    verbs.add_client("check", "Say whether a promotion would work now, and change nothing",
                     check_campus);
    may_return(
        verbs.add_client("follow", "Make this campus a copy of the other one", follow_campus))
        ->add_flag("--discard", arguments->discard, "Give up the data that this campus holds");
    may_return(
        verbs.add_client("switch", "Let the second campus serve, and lose nothing", switch_campus));
    may_return(
        verbs.add_client("promote", "Let this campus serve from its last copy", promote_campus))
        ->add_flag("--other-is-down", arguments->other_is_down,
                   "Your word that the other campus does not serve");
    verbs.add_client("leave", "Keep no more log for a second campus that is gone", leave_campus);
    verbs
        .add_client("export", "Save what this campus acknowledged and the promoted one lacks",
                    export_campus)
        ->add_option("FILE", arguments->file, "It must not exist yet")
        ->required();
    CLI::App* replay =
        verbs.add_client("replay", "Send an export to the campus that serves", replay_export);
    replay->add_option("FILE", arguments->file, "Made by `causeway campus export`")
        ->required()
        ->check(CLI::ExistingFile);
    replay->add_flag("--skip-notes", arguments->skip_notes,
                     "Do not stop at changes that must be repeated by hand");
    replay->add_option("--from", arguments->first_line, "The first line to send [1]");
}

}  // namespace causeway::root
