// Makes a sign-out known: at once to the nodes that answer, and through a document of the control
// group to those that are offline or restart. Admin loop.
#pragma once

#include <cstdint>
#include <string>

#include "cluster/control/model.h"
#include "core/io/timer.h"
#include "gateway/access/tokens/sign_in.h"
#include "gateway/admin/api/nodes/questions.h"

namespace causeway::live {

class SignOutRelay {
public:
    // `known` is what this node's guard goes by.
    SignOutRelay(io::Loop& loop, node::Node& node, api::Questions& questions,
                 access::SignOuts& known);

    // Effect: `done` is called when the other nodes know, or after a second.
    void sign_out(const access::SignIn& sign_in, io::Task done);

    void read(const control::Documents& documents);

private:
    // Tries until the document holds all that is known here.
    void store();
    void store_after(std::uint64_t delay_ms);

    io::Loop& loop_;
    node::Node& node_;
    api::Questions& questions_;
    access::SignOuts& known_;
    std::string stored_;
    std::uint64_t revision_ = 0;
    io::Timer timer_;
};

}  // namespace causeway::live
