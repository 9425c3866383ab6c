// Takes the names of erased devices out of the jobs. A device keeps its row under a number, so the
// counts and stages of a job stay as they were (INV-job-counts). Apply thread only.
#pragma once

#include <string>

#include "core/message/erasure.h"
#include "core/state/shadow/jobs.h"

namespace causeway::state {

class JobAnonymizer {
public:
    explicit JobAnonymizer(FleetJobs& jobs) : all_(jobs) {}

    // Takes the devices' names out of the next jobs after the slice's cursor, and moves that on.
    // Returns true after the last job.
    bool anonymize(const EraseDevices& command, ErasedSlice& slice);

private:
    // Returns whether the device had a row.
    bool anonymize_device(FleetJobs::Job& job, const std::string& device);

    FleetJobs& all_;
};

}  // namespace causeway::state
