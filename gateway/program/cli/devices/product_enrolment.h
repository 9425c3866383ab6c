// `causeway product enrolment`: shows the key "enrolment" of a product, or changes it by the
// product's revision. Main thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace causeway::root {

struct ProductEnrolmentArguments {
    std::string api;
    std::string product;
    std::optional<bool> enabled;
    std::optional<bool> create;
    std::optional<std::uint32_t> days;
    std::optional<std::uint32_t> renew_after_end_days;
    std::vector<std::string> added_factory_cas;  // files, as are the claims that are added
    std::vector<std::string> added_claims;
    std::vector<std::string> removed_factory_cas;  // files or fingerprints, as are the next
    std::vector<std::string> withdrawn_claims;
    bool json = false;
};

// Effect: makes all changes or none, and prints what the hub then has. Returns the exit status: 0,
// or 2 with the reason on stderr.
int run_product_enrolment(const ProductEnrolmentArguments& arguments);

}  // namespace causeway::root
