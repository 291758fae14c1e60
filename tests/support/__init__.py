"""What the Python tests share. Each folder of tests has a link named `support` to this one, so that a script imports
it without a search path, whether ctest starts it or a person does."""
