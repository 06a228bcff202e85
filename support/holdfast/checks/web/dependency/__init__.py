"""Makes a workload, Service or outside host slow or unreachable for a website, and checks the rest of the website."""
