"""The restore method `cnpg`, which has CloudNativePG recover a Barman Cloud archive."""
