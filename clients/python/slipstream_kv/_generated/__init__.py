"""Made from kv.proto by generate.sh."""
