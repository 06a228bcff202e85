"""The copier: replicates private sellers' listings between the monolith and the listings service."""
