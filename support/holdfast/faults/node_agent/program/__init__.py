"""What runs in the pods that begin and end a fault. Standard library only: any image with Python will do."""
