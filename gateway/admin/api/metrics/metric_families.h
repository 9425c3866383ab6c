// Collects metrics for prometheus-cpp's text format. Inside this module; pure.
//
// The manual is made from the help texts (scripts/reference). A text that ends in ". Labels: a, b"
// names the labels whose values are not a fixed list, and those of a metric that may have no
// series.
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

#include "core/base/latency.h"

namespace causeway::api {

using prometheus::ClientMetric;
using prometheus::MetricFamily;
using prometheus::MetricType;

struct Sample {
    std::string_view label;  // value of the family's label; empty: none
    std::uint64_t value = 0;
};

// Apps can make any number of queues, and each series costs Prometheus memory.
inline constexpr std::size_t kNamedSeriesMax = 500;

// Returns the kNamedSeriesMax samples with the largest values, and of equal ones the first.
inline std::vector<Sample> largest_samples(std::vector<Sample> samples) {
    if (samples.size() > kNamedSeriesMax) {
        std::ranges::stable_sort(samples, std::greater(), &Sample::value);
        samples.resize(kNamedSeriesMax);
    }
    return samples;
}

inline double seconds_of_us(std::uint64_t us) { return static_cast<double>(us) / 1e6; }

inline ClientMetric series_of(const LatencyCounts& latency,
                              std::vector<ClientMetric::Label> labels = {}) {
    ClientMetric metric;
    metric.label = std::move(labels);
    ClientMetric::Histogram& histogram = metric.histogram;
    for (std::size_t i = 0; i < latency.counts.size(); ++i) {
        histogram.sample_count += latency.counts[i];
        histogram.bucket.push_back(
            {histogram.sample_count, i < LatencyCounts::kBoundsUs.size()
                                         ? seconds_of_us(LatencyCounts::kBoundsUs[i])
                                         : std::numeric_limits<double>::infinity()});
    }
    histogram.sample_sum = seconds_of_us(latency.sum_us);
    return metric;
}

class Families {
public:
    void add(MetricType type, const char* name, const char* help, const char* label,
             const std::vector<Sample>& samples) {
        MetricFamily family;
        family.name = name;
        family.help = help;
        family.type = type;
        for (const Sample& sample : samples) {
            ClientMetric metric;
            if (!sample.label.empty()) {
                metric.label.push_back({label, std::string(sample.label)});
            }
            const auto value = static_cast<double>(sample.value);
            (type == MetricType::Counter ? metric.counter.value : metric.gauge.value) = value;
            family.metric.push_back(std::move(metric));
        }
        families_.push_back(std::move(family));
    }
    void counter(const char* name, const char* help, std::uint64_t value) {
        add(MetricType::Counter, name, help, "", {{"", value}});
    }
    void gauge(const char* name, const char* help, std::uint64_t value) {
        add(MetricType::Gauge, name, help, "", {{"", value}});
    }
    // One sample that need not be a whole number.
    void real(MetricType type, const char* name, const char* help, double value,
              std::vector<ClientMetric::Label> labels = {}) {
        ClientMetric metric;
        metric.label = std::move(labels);
        (type == MetricType::Counter ? metric.counter.value : metric.gauge.value) = value;
        families_.push_back({name, help, type, {std::move(metric)}});
    }
    void gauges(const char* name, const char* help, std::vector<ClientMetric> series) {
        families_.push_back({name, help, MetricType::Gauge, std::move(series)});
    }
    void histogram(const char* name, const char* help, std::vector<ClientMetric> series) {
        families_.push_back({name, help, MetricType::Histogram, std::move(series)});
    }
    [[nodiscard]] std::string text() const {
        return prometheus::TextSerializer().Serialize(families_);
    }

private:
    std::vector<MetricFamily> families_;
};

}  // namespace causeway::api
