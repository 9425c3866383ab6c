#include "test/checkout.h"

namespace causeway {

std::string in_checkout(std::string_view path) {
    return CAUSEWAY_SOURCE_DIR "/" + std::string(path);
}

}  // namespace causeway
