#pragma once

#include <string>
#include <string_view>

namespace causeway {

// The absolute path of a file of the sources, such as "test/formats/golden.txt". Only checkout.cc
// is compiled with the checkout's place, so ccache finds the tests that another checkout has built.
std::string in_checkout(std::string_view path);

}  // namespace causeway
