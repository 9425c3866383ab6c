// Enrolls the devices that come to match a job which stays open
// (docs/decisions/0099-open-jobs-and-executions.md). It searches each job's product again and
// again, one page at a time, and logs only the devices that the job lacks. It keeps nothing that
// must last, and two nodes that both believe they are in charge do no harm. The admin loop, which
// must not run after this object has ended.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/shadow/model.h"
#include "gateway/calls/set_client.h"
#include "gateway/shadows/device_finder.h"

namespace causeway::api {

class OpenJobs {
public:
    // Both arguments must outlive it.
    OpenJobs(SetClient& sets, DeviceFinder& finder) : sets_(sets), finder_(finder) {}

    void set_in_charge(bool in_charge);

private:
    struct Pass {
        Json job;
        std::string after{};
        MonoMs began_at = 0;  // 0: the pass has not begun
        MonoMs due_at = 0;
    };

    // Exactly one of these steps is under way while `is_working_`.
    void begin_step();
    void take_jobs(const Gathered<shadow::Answer>& all);
    void find_lacking(Pass& pass, DeviceFinder::Page<std::string> chosen);
    void enroll(Pass& pass, const Json& lacking, std::string next);
    // With a null `next` the page has failed, and is tried again.
    void end_page(Pass& pass, const std::string* next);

    SetClient& sets_;
    DeviceFinder& finder_;
    std::map<std::string, Pass> passes_;  // by the id of the job's commands
    MonoMs list_at_ = 0;
    MonoMs page_began_at_ = 0;
    bool in_charge_ = false;
    bool is_working_ = false;
};

}  // namespace causeway::api
