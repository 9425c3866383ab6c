// The routes that erase one device, or a page of those that a search finds
// (docs/devices/erasure.md). Admin loop.
#pragma once

#include <string>

#include "gateway/admin/api/documents/record_client.h"
#include "gateway/admin/erasure/scrubber.h"
#include "gateway/streams/client/client.h"

namespace causeway::erasure {

class ErasureApi {
public:
    // Everything that is referred to here must live while the loop runs.
    struct Parts {
        node::Node& node;
        const registry::Directory& directory;
        api::Questions& questions;
        partitions::Client& streams;  // of the API
        Scrubber& scrubber;
    };
    ErasureApi(const Parts& parts, api::Routes& routes);

private:
    void erase_one(api::Call& call, bool at_once);
    void erase_found(api::Call& call, bool at_once);

    Parts parts_;
    api::RecordClient records_;
};

}  // namespace causeway::erasure
