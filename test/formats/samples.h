// Values of every record, with the functions by which the program writes and reads them. Their
// bytes are in golden.txt. A sample is never changed: a new field gets a new sample.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "core/base/bytes.h"

namespace causeway::formats {

struct Sample {
    std::string name;  // family/record
    // Appends the value's bytes.
    std::function<void(std::string& out)> write;
    // Reads any bytes as such a record and, unless `again` is null, writes what it read. False:
    // refused.
    std::function<bool(const SharedBytes& bytes, std::string* again)> read;
};

std::vector<Sample> samples();
// Those of them that are in trace_samples.cc.
void add_trace_samples(std::vector<Sample>& all);
// And in keyed_samples.cc.
void add_keyed_samples(std::vector<Sample>& all);

}  // namespace causeway::formats
