// Where devices download the hub's files by HTTP. A job with a file puts it into its commands.
#pragma once

#include <string>

namespace causeway::api {

struct DownloadAddress {
    std::string url;     // without a slash at its end; empty: no listener can serve files
    std::string caveat;  // why it is empty or may not work, and the remedy; empty: none is known
};

}  // namespace causeway::api
