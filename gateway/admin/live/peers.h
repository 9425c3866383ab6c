// Where browsers reach the other nodes, and which processes answer there. Admin loop.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "gateway/admin/api/nodes/questions.h"

namespace causeway::live {

class Peers {
public:
    explicit Peers(api::Questions& questions);
    Peers(const Peers&) = delete;
    Peers& operator=(const Peers&) = delete;

    // An id of this process that no other process has or had.
    [[nodiscard]] const std::string& run() const { return run_; }
    [[nodiscard]] const std::string& name() const { return questions_.node_name(); }
    // Empty: this node has no API.
    [[nodiscard]] const std::string& url() const { return url_; }
    void set_url(std::string url) { url_ = std::move(url); }

    struct Found {
        std::map<std::string, std::string> urls;  // of other nodes; last known if one is silent
        std::set<std::string> runs;               // run() of this node and all that answer
    };
    // Effect: `take` is called later, within a second.
    void find(absl::AnyInvocable<void(const Found&)> take);
    // As find(), but callers share a question that is in flight. For requests without a token.
    void find_together(absl::AnyInvocable<void(const Found&)> take);

private:
    api::Questions& questions_;
    std::string run_;
    std::string url_;
    std::map<std::string, std::string> known_;
    std::vector<absl::AnyInvocable<void(const Found&)>> waiting_;  // for a second at most
};

}  // namespace causeway::live
