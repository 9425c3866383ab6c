// The answer to a read before the bytes of its record batches are in it. Reading those may wait
// for the disk, so another thread than apply can do it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "core/message/records.h"

namespace causeway::state {

struct RecordReadPlan {
    struct BatchRow {
        std::size_t record_index = 0;  // The row's value is appended to the record at this index.
        std::string key;
        std::uint32_t bytes = 0;
    };
    RecordsFound partial_answer;
    std::vector<BatchRow> rows;  // The rows are in order, and existed when the plan was made.
};

}  // namespace causeway::state
