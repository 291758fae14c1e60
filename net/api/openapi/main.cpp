// Prints the document that a node serves at /v1/openapi.json, for the console's type check.
#include "net/api/openapi/operation.hpp"

#include <iostream>

int main() {
  std::cout << waybill::json_line(waybill::api::openapi_document()) << std::flush;
  return std::cout ? 0 : 1;
}
