// The file that `bootstrap_file` names: the products, devices and tokens with which a new hub
// begins (docs/start/init.md). It is read and checked with the configuration, on the main thread.
#pragma once

#include <string>
#include <vector>

#include "core/base/result.h"
#include "gateway/access/tokens/token.h"

namespace causeway::root {

struct BootstrapFile {
    struct Product {
        std::string name;
        std::string json;
    };
    std::vector<Product> products;
    std::vector<std::string> devices;  // each is one line of JSON, and of one of `products`
    std::vector<access::Token> tokens;
};

// Errors, as "FILE: devices[3]: what is wrong": it cannot be read, an item is refused or stands
// twice, or it has a secret in the clear and others may read it.
[[nodiscard]] Result<BootstrapFile> read_bootstrap_file(const std::string& path);

}  // namespace causeway::root
