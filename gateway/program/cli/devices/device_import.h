// `causeway device import`: JSON lines to the HTTP API in batches, several at once.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "gateway/program/cli/shared/http_client.h"

namespace causeway::root {

struct ImportArguments {
    std::string api;
    std::string file;  // "-": standard input
    std::string product;  // of a table's rows that name none
    std::uint64_t from_line = 1;
    std::size_t batch = 500;  // lines of a request
    unsigned parallel = 4;    // requests at once
    bool replace = false;
    bool generate = false;  // secrets for devices that have none; printed, a JSON object a line
    bool generate_password = false;  // the same for passwords
    bool generate_enrolment_secret = false;  // the same for new devices' one-time secrets
    std::string cost = "full";       // of the hashes of clear passwords
    bool json = false;               // a summary in JSON instead of lines for people
    bool quiet = false;              // no progress

    [[nodiscard]] bool generates() const {
        return generate || generate_password || generate_enrolment_secret;
    }
    // The command that replaces a generated secret which nobody knows, up to the device's key.
    [[nodiscard]] const char* remedy() const {
        return generate_enrolment_secret ? "causeway device enrolment-secret "
                                         : "causeway device rotate ";
    }
};

// Effect: sends the lines, a device each, as one request. The answer has the generated secrets.
HttpAnswer send_import(HttpClient& client, const ImportArguments& arguments,
                       const std::string& lines);

// The exit code: 0 all are there, 1 some were refused (stderr says which), 2 it could not go on;
// then stderr says from which line to.
int import_devices(const ImportArguments& arguments);

}  // namespace causeway::root
