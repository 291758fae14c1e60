# The images' entry points, compose.yaml and the Kubernetes manifests, in namespaces instead of a
# container engine. The runs that need buildah or an API server are in tests/long.
foreach(subject IN ITEMS settings entrypoint compose kubernetes)
  waybill_program_test(containers_${subject}
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${subject}_test.py --bin ${PROJECT_BINARY_DIR}/apps
    PROGRAMS waybilld waybill
    LABELS containers TIMEOUT 600)
endforeach()
