// Reads a hub and carries out a plan, through the hub's HTTP API. Its functions wait, and are for
// the command line's main thread.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "gateway/program/apply/objects.h"
#include "gateway/program/apply/plan.h"

namespace causeway::apply {

struct Reply {
    long status = 0;  // 0: there was no answer
    Json body{};
    std::string error{};  // one line for people; empty: the request has succeeded
};

class Remote {
public:
    struct Ports {
        std::function<Reply(const Request&)> send;
        std::function<void()> pause;  // It waits a fifth of a second.
    };
    explicit Remote(Ports ports) : ports_(std::move(ports)) {}

    // A GET is repeated for half a minute while the hub is unavailable.
    [[nodiscard]] Result<Json> get(const std::string& path) const;

    // Returns the hub with its rules and its records of folders, and no objects yet.
    [[nodiscard]] Result<Hub> read_hub() const;
    // Errors, here and in read_objects(): the hub cannot say all that it has.
    [[nodiscard]] Result<std::vector<Key>> all_keys() const;
    // Effect: `hub` gets those of the objects that exist, and the subscriptions of the topics.
    [[nodiscard]] Result<> read_objects(const std::vector<Key>& keys, Hub& hub) const;

    // Returns the problems of a plan that only the hub can find. It changes nothing.
    [[nodiscard]] Result<Lines> check(const Plan& plan) const;

    // Takes one step. With `confirmed` it may delete more of the folder's own messages than the
    // plan has shown. If it fails with no status or with 503, the hub may have taken it all the
    // same.
    [[nodiscard]] Reply take(const Step& step, bool confirmed) const;
    // Returns the nodes that still run other rules after half a minute.
    [[nodiscard]] Result<Lines> await_rules(std::uint64_t version) const;
    // Effect: the hub's record of the folder, which is `held`, becomes `wanted`, and so does
    // `held`.
    [[nodiscard]] Result<> store(const std::string& folder, const Record& wanted,
                                 Record& held) const;

private:
    [[nodiscard]] Reply patient_get(const std::string& path) const;
    [[nodiscard]] Result<> read_subscriptions(const Key& topic, Hub& hub) const;
    [[nodiscard]] Result<> check_rules(const Step& step, Lines& problems) const;

    Ports ports_;
};

}  // namespace causeway::apply
