#include "gateway/program/cli/devices/device_erase.h"

#include <algorithm>
#include <chrono>
#include <iostream>
#include <thread>

#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/display.h"

namespace causeway::root {
namespace {

std::uint64_t erased_count(const nlohmann::json& object, const char* key) {
    return object.value(key, std::uint64_t{0});
}

void print_erased(const nlohmann::json& sum) {
    using display::counted;
    const nlohmann::json& removed = sum.at("removed");
    const auto is_none = [](const nlohmann::json& count) { return count == 0; };
    if (erased_count(sum, "erased") != 0 && std::all_of(removed.begin(), removed.end(), is_none)) {
        std::cout << "The hub has no record of this device, and found no session, retained "
                     "message, rule key or job row of it. Check the name, unless you have erased "
                     "it before.\n";
    } else {
        std::cout << "Erased " << counted(erased_count(sum, "erased"), "device") << ": "
                  << counted(erased_count(removed, "records"), "record")
                  << " with shadows, commands and history, "
                  << counted(erased_count(removed, "sessions"), "session") << ", "
                  << counted(erased_count(removed, "retained"), "retained message") << ", "
                  << counted(erased_count(removed, "rule_keys"), "rule key") << " and "
                  << counted(erased_count(removed, "job_rows"), "job row") << ".\n";
    }
    if (const std::uint64_t revoked = erased_count(sum, "revoked"); revoked != 0) {
        std::cout << "This has revoked " << counted(revoked, "certificate") << ".\n";
    }
    if (!sum.contains("due_ms")) {
        return;
    }
    std::cout << "The nodes begin to remove the bytes from their files at "
              << display::cell(sum, "due_ms")
              << ". `causeway device erasure` shows when they are done.\nNot reached:\n";
    display::Rows rows;
    for (const nlohmann::json& one : sum.at("not_reached")) {
        rows.push_back(
            {display::cell(one, "what") +
                 (one.contains("name") ? " " + display::cell(one, "name") : ""),
             display::cell(one, "until") +
                 (one.contains("ends_ms") ? " (" + display::cell(one, "ends_ms") + ")" : "")});
    }
    display::print_rows(rows, "  ");
}

// Each reason for waiting is told once.
int wait_for_scrub(const std::string& api, std::uint64_t erasure) {
    constexpr auto kPause = std::chrono::milliseconds(500);
    std::vector<std::string> told;
    for (;; std::this_thread::sleep_for(kPause)) {
        const nlohmann::json state = ask_api("GET", api + "/v1/erasure");
        if (state.is_null() || erased_count(state, "scrubbed") >= erasure) {
            return state.is_null() ? 2 : 0;
        }
        for (const nlohmann::json& node : state.at("nodes")) {
            const std::string line =
                display::cell(node, "name") + ": " + display::cell(node, "waits");
            if (!node.value("waits", "").empty() && std::ranges::count(told, line) == 0) {
                std::cerr << "node " << told.emplace_back(line) << "\n";
            }
        }
    }
}

}  // namespace

void add_erased_page(const nlohmann::json& page, nlohmann::json& sum) {
    if (sum.is_null()) {
        sum = page;
        sum.erase("next");
        return;
    }
    for (const char* key : {"matched", "erased", "failed", "revoked", "barred"}) {
        sum[key] = erased_count(sum, key) + erased_count(page, key);
    }
    for (const auto& [key, count] : page.at("removed").items()) {
        sum["removed"][key] =
            erased_count(sum["removed"], key.c_str()) + count.get<std::uint64_t>();
    }
    for (const nlohmann::json& failure : page.at("failures")) {
        sum["failures"].push_back(failure);
    }
    if (page.contains("erasure")) {
        sum["erasure"] = page["erasure"];
        sum["due_ms"] = page["due_ms"];
    }
    // The dates of the last page hold, and an earlier page may have named further rules.
    nlohmann::json left = page.at("not_reached");
    for (const nlohmann::json& one : sum["not_reached"]) {
        if (one.value("what", "") == "rule" && std::ranges::count(left, one) == 0) {
            left.push_back(one);
        }
    }
    sum["not_reached"] = std::move(left);
}

int report_erasure(const nlohmann::json& sum, const EraseArguments& arguments) {
    for (const nlohmann::json& failure : sum.at("failures")) {
        std::cerr << display::cell(failure, "key") << ": " << display::cell(failure, "error")
                  << "\n";
    }
    if (arguments.json) {
        print_answer(sum);
    } else {
        print_erased(sum);
    }
    std::cout.flush();
    if (arguments.wait && sum.contains("erasure")) {
        if (const int code = wait_for_scrub(arguments.api, erased_count(sum, "erasure"))) {
            return code;
        }
        std::cerr << "The bytes have left the files of every node.\n";
    }
    return erased_count(sum, "failed") == 0 ? 0 : 1;
}

int show_erasure(const EraseArguments& arguments) {
    const nlohmann::json state = ask_api("GET", arguments.api + "/v1/erasure");
    if (state.is_null()) {
        return 2;
    }
    const bool is_done = erased_count(state, "scrubbed") >= erased_count(state, "erasure");
    if (arguments.json) {
        print_answer(state);
    } else if (erased_count(state, "erasure") == 0) {
        std::cout << "No device was erased.\n";
    } else if (is_done) {
        std::cout << "The bytes of all erased devices have left the files of every node.\n";
    } else {
        std::cout << "Some nodes may still have bytes of erased devices. Their work is due at "
                  << display::cell(state, "due_ms") << ".\n";
        display::Rows rows;
        for (const nlohmann::json& node : state.at("nodes")) {
            rows.push_back({display::cell(node, "name"),
                            node.contains("waits") ? display::cell(node, "waits") : "done"});
        }
        display::print_rows(rows, "  ");
    }
    return is_done ? 0 : 1;
}

}  // namespace causeway::root
