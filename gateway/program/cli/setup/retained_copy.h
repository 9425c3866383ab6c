// `causeway migrate retained`. A broker sends all retained messages of a filter at once, and drops
// what its queue for the client cannot hold. So the copy has two parts. It first learns the topics
// at QoS 0, which brokers do not queue, as often as that brings new ones. It then asks for a few
// topics at a time at QoS 2, which shows each message's own QoS, and gives those to the hub's API.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace causeway::root {

struct RetainedCopyOptions {
    std::string from;  // mqtt://[USER[:PASSWORD]@]HOST[:PORT], or mqtts://
    std::string user_name;
    std::string password_file;
    std::string client_id;
    std::string ca;
    std::string certificate;
    std::string private_key;
    std::vector<std::string> filters;
    std::uint32_t quiet_s = 2;
    bool only_missing = false;
    std::string api;
};

// Prints what was done, and returns the exit code: 0 all is copied, 1 something is or may be
// missing, 2 the broker or the hub could not be used.
int copy_retained(const RetainedCopyOptions& options);

}  // namespace causeway::root
