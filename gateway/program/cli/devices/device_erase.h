// What `causeway device erase` prints of the hub's answers, and `causeway device erasure`.
#pragma once

#include <string>

#include <nlohmann/json.hpp>

namespace causeway::root {

struct EraseArguments {
    std::string api;
    bool now = false;
    bool wait = false;  // implies `now`
    bool json = false;

    // The body of each request.
    [[nodiscard]] std::string body() const { return now || wait ? R"({"now":true})" : "{}"; }
};

// Effect: adds an answer to `sum`, which is null or holds the earlier pages.
void add_erased_page(const nlohmann::json& page, nlohmann::json& sum);
// Effect: prints the sum, and with `wait` returns when the bytes have left all nodes. Returns the
// exit status: 0, 1 if some devices were not erased, or 2 if a request failed.
int report_erasure(const nlohmann::json& sum, const EraseArguments& arguments);
// Returns the exit status: 0 if no node has bytes of an erased device, 1 if some may, or 2.
int show_erasure(const EraseArguments& arguments);

}  // namespace causeway::root
