"""Who is let in: certificates, signatures and sign-ins."""
