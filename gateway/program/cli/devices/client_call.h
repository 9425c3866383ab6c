// One run of `causeway client …`, `causeway topic who` or `causeway topic retained`: what its
// command line said (client_commands.cc), and the functions that do it. Each returns the exit code.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "gateway/program/cli/shared/queue_call.h"

namespace causeway::root::client_cli {

struct Call {
    queue_cli::Call common;  // --api, --json and --yes
    std::string name;        // of the client or topic
    std::string filter;
    std::map<std::string, std::string> query;  // under the API's names; empty values are left out
    std::uint32_t limit = 100;
    std::string duration;
    std::string reason;
    bool all = false;
    bool handle = false;  // `name` and `filter` are handles
    bool clear = false;
    bool raw = false;
};

int list(const Call& call);
int show(const Call& call);
int history(const Call& call);
int why(const Call& call);
int refused(const Call& call);
int denied(const Call& call);
int kick(const Call& call);
int ban(const Call& call);
int end_session(const Call& call);
int clear_inbox(const Call& call);
int unsubscribe(const Call& call);
int who(const Call& call);
int retained(const Call& call);

}  // namespace causeway::root::client_cli
