// The one instance of each.
#include "storage/model/common_templates.hpp"

#ifndef __clang__
template class std::basic_string<char>;
template class std::vector<std::string>;
#endif
