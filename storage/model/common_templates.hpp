// Only for the precompiled headers. Every unit would otherwise compile the members of these again.
#pragma once

#include <string>
#include <vector>

#ifndef __clang__ // it leaves out the constexpr members of an explicit instantiation
extern template class std::basic_string<char>;
extern template class std::vector<std::string>;
#endif
