"""With this file, no installed package that is named `tests` can hide this one."""
