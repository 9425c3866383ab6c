// The metrics of the process and its API. metrics.cc has those of the gateway and the core.
#include <vector>

#include "gateway/admin/api/certificates/enroller.h"
#include "gateway/admin/api/metrics/metric_families.h"
#include "gateway/admin/api/metrics/metrics.h"

namespace causeway::api {

std::string render_api(const ApiLatencies& latencies) {
    Families families;
    families.histogram("causeway_api_request_duration_seconds",
                       "From a whole request to its answer, where publish includes fan-out topics, "
                       "queues includes SQS, and long polls count with their waits",
                       {series_of(latencies.publish, {{"part", "publish"}}),
                        series_of(latencies.queues, {{"part", "queues"}}),
                        series_of(latencies.streams, {{"part", "streams"}}),
                        series_of(latencies.other, {{"part", "other"}})});
    return families.text();
}

std::string render_build(const std::string& version, std::uint32_t level) {
    Families families;
    families.real(
        MetricType::Gauge, "causeway_build_info",
        "Always 1. Labels: version, format_level, compiler", 1,
        {{"version", version}, {"format_level", std::to_string(level)}, {"compiler", __VERSION__}});
    return families.text();
}

std::string render_process(const io::ProcessStatus& process,
                           std::optional<std::uint64_t> open_descriptors,
                           const Allowance& allowance) {
    Families out;
    out.real(MetricType::Counter, "process_cpu_seconds_total",
             "Processor time of all threads, in the program and in the kernel",
             seconds_of_us(process.processor_us));
    out.real(MetricType::Gauge, "process_start_time_seconds",
             "When the process started, in seconds since 1970",
             seconds_of_us(process.started_ms * 1000));
    out.gauge("process_resident_memory_bytes", "Resident memory", process.resident_bytes);
    out.gauge("process_virtual_memory_bytes", "Address space in use", process.virtual_bytes);
    out.gauge("process_threads", "Threads of the process", process.threads);
    if (open_descriptors) {
        out.gauge("process_open_fds",
                  "Open file descriptors. Before Linux 6.2 it is absent above 20,000, because "
                  "counting would hold up the API",
                  *open_descriptors);
    }
    out.gauge("process_max_fds", "File descriptors that may be open", process.descriptors_max);
    out.real(MetricType::Gauge, "causeway_cpu_limit_cores",
             "Processors of the machine, or the cgroup's limit if that is lower",
             allowance.processors);
    out.gauge("causeway_memory_limit_bytes",
              "Memory of the machine, or the cgroup's limit if that is lower",
              allowance.memory_bytes);
    out.gauge("causeway_disk_free_bytes", "Free space on the file system of the data directory",
              allowance.disk_free_bytes);
    out.gauge("causeway_disk_size_bytes", "Size of the file system of the data directory",
              allowance.disk_total_bytes);
    return out.text();
}

std::string render_old_names(const node::NodeStatus& node) {
    Families families;
    families.counter("causeway_wal_sync_us_total",
                     "Use causeway_wal_sync_duration_seconds_sum instead", node.log.sync_us);
    families.gauge("causeway_wal_waiting_ms", "Use causeway_wal_waiting_seconds instead",
                   node.log.oldest_pending_ms);
    return families.text();
}

std::string render_access(const RefusedCounters& refused, const RegisterCounters& registered,
                          const EnrolmentCounters& enrolled) {
    Families families;
    families.add(MetricType::Counter, "causeway_api_refused_total",
                 "Refused requests to the API, where unknown is a 401, forbidden is a 403, and "
                 "foreign came from a web page",
                 "reason",
                 {{"unknown", refused.unknown},
                  {"forbidden", refused.forbidden},
                  {"foreign", refused.foreign}});
    families.add(MetricType::Counter, "causeway_registrations_total",
                 "Requests of devices for a secret, by what became of them", "outcome",
                 {{"registered", registered.registered},
                  {"refused", registered.refused},
                  {"limited", registered.limited}});
    families.add(MetricType::Counter, "causeway_enrolments_total",
                 "Requests of devices for a certificate, by what became of them", "outcome",
                 {{"issued", enrolled.issued},
                  {"repeated", enrolled.repeated},
                  {"refused", enrolled.refused},
                  {"limited", enrolled.limited},
                  {"unavailable", enrolled.unavailable}});
    return families.text();
}

std::string render_push(const push::Status& push) {
    Families families;
    families.add(MetricType::Counter, "causeway_push_deliveries_total",
                 "Requests with a message to the endpoint of a queue", "outcome",
                 {{"delivered", push.delivered}, {"failed", push.failed}});
    families.add(MetricType::Counter, "causeway_push_checks_total",
                 "Check-backs at the endpoint of a queue, by their answer", "outcome",
                 {{"commit", push.commits},
                  {"rollback", push.rollbacks},
                  {"unknown", push.undecided},
                  {"failed", push.checks_failed}});
    families.counter("causeway_push_unrecorded_total",
                     "Outcomes of pushes and check-backs that the queue did not confirm",
                     push.unrecorded);
    families.gauge("causeway_push_in_flight",
                   "Pushes and check-backs in flight to the endpoints of queues", push.in_flight);
    std::vector<Sample> failing;
    failing.reserve(push.failing.size());
    for (const std::string& queue : push.failing) {
        failing.push_back({queue, 1});
    }
    families.add(MetricType::Gauge, "causeway_push_failing",
                 "1 if this node's last request to an endpoint of the queue failed, and otherwise "
                 "absent, for up to 500 queues. Labels: queue",
                 "queue", largest_samples(std::move(failing)));
    return families.text();
}

}  // namespace causeway::api
