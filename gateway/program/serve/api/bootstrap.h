// Gives a new hub the products, devices and tokens of `bootstrap_file`, through the API's own
// handlers and its audit log. Admin loop.
//
// A hub takes the file once in its life, so that what an operator deletes stays deleted. The
// control group has a mark for that, which says "begun" or "done". Every node with the file does
// all the steps, and each step only creates what is missing. Before each, the node proposes "begun"
// where there is no mark. That is refused once the mark says "done", however little the node itself
// has heard so far.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "core/io/timer.h"
#include "gateway/admin/api/api.h"
#include "gateway/program/config/bootstrap_file.h"

namespace causeway::root {

class Bootstrap {
public:
    // Effect: begins when the loop runs, and tries each step until it is done. All arguments but
    // `file` must outlive this object.
    Bootstrap(io::Loop& loop, api::Api& api, const api::ApiParts& parts, const BootstrapFile& file);

    [[nodiscard]] bool done() const { return done_; }

private:
    struct Step {
        io::HttpRequest request;
        std::string product{};                 // the product that the step stores
        std::optional<access::Token> token{};  // the token to store; no request can name its hash
    };

    void go_on();
    void mark(bool finished);
    void take_step();
    void store_token(const access::Token& token, io::HttpResponder responder);
    void on_answer(const io::HttpResponse& response);
    // Why the step at the front must be tried again; empty: it is over.
    [[nodiscard]] std::string fault_of(const io::HttpResponse& response) const;

    io::Loop& loop_;
    api::Api& api_;
    node::Node& node_;
    const registry::Directory& directory_;
    std::deque<Step> steps_;
    std::size_t tries_ = 0;  // of the step at the front
    bool done_ = false;
    io::Timer timer_;
    std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace causeway::root
