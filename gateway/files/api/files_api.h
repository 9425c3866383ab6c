// The routes of stored files (docs/devices/files.md). One loop.
#pragma once

#include <cstdint>
#include <functional>

#include "gateway/calls/set_client.h"
#include "gateway/http/authorizer.h"

namespace causeway::api {

// A FilesApi and its parts must live while requests are in progress.
struct FilesApi {
    SetClient& sets;
    Authorizer& authorizer;
    std::function<std::uint32_t()> level;  // the cluster's format level
};

void add_file_routes(FilesApi& api, Routes& routes);

}  // namespace causeway::api
