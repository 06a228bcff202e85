# Nobody changes pictures once a listing is copied, so the defect must be there from the beginning.
services:
  listings-sync: {environment: {SABOTAGE: sync-reversed-pictures}}
