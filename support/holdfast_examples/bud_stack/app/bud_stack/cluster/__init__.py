"""budcluster: carries out in clusters what budapp orders, step by step."""
