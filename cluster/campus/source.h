// Serves the requests that concern this node's own replicas. They come from the coordinator of this
// campus or of the other one. Deterministic; core loop.
#pragma once

#include <map>
#include <memory>

#include "cluster/campus/ports.h"

namespace causeway::campus {

struct CopyReader;

class Source {
public:
    explicit Source(const Site& site) : site_(site) {}

    // Handles a request for which Request::is_for_coordinator() is false.
    void handle_request(const Request& request, Answered answered);
    // Closes idle table copies, because an open snapshot keeps the store from freeing space.
    void tick();

private:
    struct Copy {
        Index index;
        MonoMs ends_at = 0;
        std::shared_ptr<CopyReader> reader;  // used on the reader's thread only
    };

    [[nodiscard]] bool has_log_of_era(std::uint64_t era) const;
    void read_entries(const Request& request, Answered answered);
    void open_copy(const Request& request, Answered answered);
    void read_chunk(const Request& request, Answered answered);
    void close_copy(GroupId set);
    void hold_or_release(const Request& request, Answered answered);
    void propose_order(const Request& request, Answered answered);
    void read_tail(const Request& asked, Answered answered);

    const Site& site_;
    std::map<GroupId, Copy> copies_;
};

}  // namespace causeway::campus
