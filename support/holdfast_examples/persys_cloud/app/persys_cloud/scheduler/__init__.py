"""The scheduler: places orders on servers, and repairs what is lost."""
