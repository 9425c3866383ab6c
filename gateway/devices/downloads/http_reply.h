// The response to a device's HTTP request for a file. Pure. Source: «RFC 9110» §13 and §14.
#pragma once

#include <cstdint>
#include <string>

#include "gateway/devices/downloads/refusal.h"
#include "gateway/devices/translation/forms.h"
#include "gateway/files/store/reader.h"

namespace causeway::downloads {

struct HttpReply {
    int status = 200;
    std::string head;  // with the body of a refusal
    // The bytes of the file that follow the head.
    std::uint64_t begin = 0;
    std::uint64_t end = 0;
    bool keeps_alive = false;
};

// Precondition: the device may have the file. A request for several ranges gets the whole file.
[[nodiscard]] HttpReply reply_to(const translation::FileRequest& request, const files::File& file);
// The connection ends after this reply.
[[nodiscard]] HttpReply reply_to(const translation::FileRequest& request, const Refusal& refusal);

}  // namespace causeway::downloads
