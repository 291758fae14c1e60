// Programs include this path; the structs are in net/model.
#pragma once

#include "net/model/users.hpp"
