#include "gateway/admin/api/certificates/record_jobs.h"

#include <memory>
#include <utility>
#include <vector>

namespace causeway::api {
namespace {

constexpr int kDeviceChangeTries = 8;

struct SetsScan {
    RecordClient& records;
    std::vector<GroupId> sets;
    RecordQuery query;
    std::function<void(const Record&)> visit;
    absl::AnyInvocable<void(bool)> done;
    std::size_t set_index = 0;
};

void scan_next_page(const std::shared_ptr<SetsScan>& scan) {
    if (scan->set_index == scan->sets.size()) {
        scan->done(scan->sets == scan->records.sets());
        return;
    }
    scan->records.scan(scan->sets[scan->set_index], scan->query, [scan](const RecordsFound* found) {
        if (found == nullptr) {
            scan->done(false);
            return;
        }
        for (const Record& record : found->records) {
            scan->visit(record);
        }
        const bool has_more = found->more && !found->records.empty();
        scan->query.after = has_more ? found->records.back().key : "";
        scan->set_index += has_more ? 0 : 1;
        scan_next_page(scan);
    });
}

struct DeviceChange {
    RecordClient& records;
    std::string key;
    std::function<void(auth::Device&)> change;
    RecordClient::Done done;
    int tries = 0;
};

void try_device_change(const std::shared_ptr<DeviceChange>& job) {
    job->records.find(job->key, [job](const RecordsFound* found) {
        if (found == nullptr || ++job->tries > kDeviceChangeTries) {
            job->done({std::nullopt, 0, false});
            return;
        }
        const Record held = found->records.empty() ? Record() : found->records.front();
        auto device = auth::decode_device(job->key, held.value);
        if (!device) {
            job->done({ResultCode::kNotFound});
            return;
        }
        job->change(*device);
        const std::string value = auth::encode(*device);
        if (value == held.value) {
            job->done({ResultCode::kOk});
            return;
        }
        job->records.put({job->key, held.revision, value},
                         [job](const RecordClient::Outcome& outcome) {
                             if (outcome.code == ResultCode::kConflict) {
                                 try_device_change(job);
                             } else {
                                 job->done(outcome);
                             }
                         });
    });
}

}  // namespace

void scan_all_sets(RecordClient& records, std::string prefix,
                   std::function<void(const Record&)> visit, absl::AnyInvocable<void(bool)> done) {
    scan_next_page(
        std::make_shared<SetsScan>(SetsScan{records,
                                            records.sets(),
                                            {std::move(prefix), true, {}, kRecordScanMax},
                                            std::move(visit),
                                            std::move(done)}));
}

void change_device(RecordClient& records, std::string key,
                   std::function<void(auth::Device&)> change, RecordClient::Done done) {
    try_device_change(std::make_shared<DeviceChange>(
        DeviceChange{records, std::move(key), std::move(change), std::move(done)}));
}

}  // namespace causeway::api
