// What one node does with its own replicas for a coordinator, be that of this campus or of the
// other. Deterministic; core loop.
#pragma once

#include <map>
#include <memory>

#include "cluster/campus/ports.h"

namespace causeway::campus {

struct CopyReader;

class Source {
public:
    explicit Source(const Site& site) : site_(site) {}

    // Takes a request for which Request::is_for_steward() is false.
    void take(const Request& request, Answered answered);
    // Effect: gives up copies that nobody reads, since they keep the store from freeing anything.
    void tick();

private:
    struct Copy {
        Index index;
        MonoMs ends_at = 0;
        std::shared_ptr<CopyReader> reader;  // used on the reader's thread only
    };

    [[nodiscard]] bool has_log_of(std::uint64_t era) const;
    void read_entries(const Request& request, Answered answered);
    void open_copy(const Request& request, Answered answered);
    void read_chunk(const Request& request, Answered answered);
    void close_copy(GroupId set);
    void hold_or_release(const Request& request, Answered answered);
    void order(const Request& request, Answered answered);
    void read_tail(const Request& asked, Answered answered);

    const Site& site_;
    std::map<GroupId, Copy> copies_;
};

}  // namespace causeway::campus
