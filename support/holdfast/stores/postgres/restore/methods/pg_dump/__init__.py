"""The restore method `pg_dump`, for dumps that a CronJob writes to a PersistentVolumeClaim."""
