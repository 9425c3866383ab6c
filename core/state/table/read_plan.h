// The answer to a read before the bytes of its record batches are in it. Reading those may wait
// for the disk, so another thread than apply can do it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "core/message/records.h"

namespace causeway::state {

struct ReadPlan {
    struct Row {
        std::size_t record = 0;  // index into `found`; the row's value is appended to that record
        std::string key;
        std::uint32_t bytes = 0;
    };
    RecordsFound found;
    std::vector<Row> rows;  // in order; all are in the table as it was when the plan was made
};

}  // namespace causeway::state
