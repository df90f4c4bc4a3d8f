version: v2
modules:
  - path: .
    # A standard of gRPC's, and no part of the API that clients compile.
    excludes: [grpc]
lint:
  use:
    - STANDARD
breaking:
  use:
    - FILE
  except:
    # There was none, so every Go program chose one of its own, which still holds.
    - FILE_SAME_GO_PACKAGE
