"""Made from the .proto files by generate.sh."""
